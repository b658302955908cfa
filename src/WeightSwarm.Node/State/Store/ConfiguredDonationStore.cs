namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A disk space donation as the configuration file defined it. Any difference from the donation's current state was
/// made through the CLI.
/// </summary>
/// <param name="Id">The donation's id.</param>
/// <param name="Bytes">The donation's quota.</param>
internal sealed record ConfiguredDonation(Guid Id, long Bytes);

/// <summary>Records the disk space donations that were created from the configuration file. Thread-safe.</summary>
internal sealed class ConfiguredDonationStore
{
    private const string Prefix = "configured-donation:";

    private readonly Database _database;

    internal ConfiguredDonationStore(Database database) => _database = database;

    /// <summary>
    /// Returns the donation that the configuration created for a folder, or null if there is none yet.
    /// </summary>
    /// <param name="path">The path as written in the configuration.</param>
    public ConfiguredDonation? Get(string path) =>
        _database.Read(session => session.GetMetaText(Prefix + path))?.Split(' ') is { } parts
            ? new ConfiguredDonation(Guid.Parse(parts[0]), long.Parse(parts[1], CultureInfo.InvariantCulture)) : null;

    /// <summary>Durably records the donation that the configuration created for a folder.</summary>
    public void Save(string path, ConfiguredDonation donation) => _database.Write(session =>
        session.SetMeta(Prefix + path, string.Create(CultureInfo.InvariantCulture, $"{donation.Id} {donation.Bytes}")));
}
