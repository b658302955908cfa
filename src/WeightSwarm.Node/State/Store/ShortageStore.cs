namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores how long each donation's volume has had less free space than the owner's reserve. Thread-safe.
/// </summary>
internal sealed class ShortageStore
{
    private const string Prefix = "short_for_ms:";

    private readonly Database _database;

    internal ShortageStore(Database database) => _database = database;

    /// <summary>Returns the shortage's duration in milliseconds of daemon uptime; 0 if there is no shortage.</summary>
    public long Get(Guid donation) => _database.Read(
        session => session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", Prefix + donation))) ?? 0;

    /// <summary>Replaces the duration; 0 ends the shortage.</summary>
    public void Save(Guid donation, long ms)
    {
        if (ms == 0) _database.Write("DELETE FROM meta WHERE key = $key", ("$key", Prefix + donation));
        else
            _database.Write(
                "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $ms)",
                ("$key", Prefix + donation), ("$ms", ms));
    }
}
