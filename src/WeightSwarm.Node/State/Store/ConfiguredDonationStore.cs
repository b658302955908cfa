using System.Globalization;

namespace WeightSwarm.Node.State.Store;

/// <summary>A donation as the configuration made it: where it is otherwise, a command changed it.</summary>
/// <param name="Id">Of the donation.</param>
/// <param name="Bytes">Its quota.</param>
internal sealed record ConfiguredDonation(Guid Id, long Bytes);

/// <summary>Keeps what was donated because the configuration says so. May be called from any thread.</summary>
internal sealed class ConfiguredDonationStore
{
    private const string Prefix = "configured-donation:";

    private readonly Database _database;

    internal ConfiguredDonationStore(Database database) => _database = database;

    /// <summary>What was made of a path; null: nothing yet.</summary>
    /// <param name="path">As the configuration has it.</param>
    public ConfiguredDonation? Get(string path) => _database.Read(session => session.Query(
            "SELECT value FROM meta WHERE key = $key", row => row.GetString(0), ("$key", Prefix + path)))
        .Select(text => text.Split(' '))
        .Select(parts => new ConfiguredDonation(
            Guid.Parse(parts[0]), long.Parse(parts[1], CultureInfo.InvariantCulture)))
        .FirstOrDefault();

    /// <summary>Remembers it, durably.</summary>
    public void Save(string path, ConfiguredDonation made) => _database.Write(
        "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $made)", ("$key", Prefix + path),
        ("$made", string.Create(CultureInfo.InvariantCulture, $"{made.Id} {made.Bytes}")));
}
