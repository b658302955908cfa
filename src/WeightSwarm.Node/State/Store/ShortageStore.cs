namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Keeps for how long the volumes of donations have lacked the room that stays free for their owner. May be called from
/// any thread.
/// </summary>
internal sealed class ShortageStore
{
    private const string Prefix = "short_for_ms:";

    private readonly Database _database;

    internal ShortageStore(Database database) => _database = database;

    /// <summary>Milliseconds in which the daemon ran; 0 where there is no shortage.</summary>
    public long Get(Guid donation) => _database.Read(
        session => session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", Prefix + donation))) ?? 0;

    /// <summary>Replaces it; 0 when the shortage is over.</summary>
    public void Save(Guid donation, long ms)
    {
        if (ms == 0) _database.Write("DELETE FROM meta WHERE key = $key", ("$key", Prefix + donation));
        else
            _database.Write(
                "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $ms)",
                ("$key", Prefix + donation), ("$ms", ms));
    }
}
