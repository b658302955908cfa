namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A donation's id and quota as the configuration file defined them. Any difference from the donation's current state
/// was made through the CLI.
/// </summary>
internal sealed record ConfiguredDonation(Guid Id, long Bytes);

/// <summary>Records the disk space donations that were created from the configuration file. Thread-safe.</summary>
internal sealed class ConfiguredDonationStore
{
    private const string Prefix = "configured-donation:";

    private readonly Database _database;

    internal ConfiguredDonationStore(Database database) => _database = database;

    /// <summary>Returns the donation created for a path as written in the configuration; null if none yet.</summary>
    public ConfiguredDonation? Get(string path) =>
        _database.Read(session => session.GetMetaText(Prefix + path))?.Split(' ') is { } parts
            ? new ConfiguredDonation(Guid.Parse(parts[0]), long.Parse(parts[1], CultureInfo.InvariantCulture)) : null;

    /// <summary>Durably records the donation that the configuration created for a folder.</summary>
    public void Save(string path, ConfiguredDonation donation) => _database.Write(session =>
        session.SetMeta(Prefix + path, string.Create(CultureInfo.InvariantCulture, $"{donation.Id} {donation.Bytes}")));
}
