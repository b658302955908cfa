namespace WeightSwarm.Node.State.Store;

/// <summary>The total that the node has uploaded to others.</summary>
/// <param name="Bytes">Bytes of model data sent over BitTorrent.</param>
/// <param name="SinceMs">The time at which counting started, Unix milliseconds.</param>
internal sealed record Given(long Bytes, long SinceMs);

/// <summary>Stores the node's upload total. Thread-safe.</summary>
internal sealed class GivenStore
{
    private const string BytesKey = "given_bytes", SinceKey = "given_since_ms";

    private readonly Database _database;

    internal GivenStore(Database database) => _database = database;

    /// <summary>Returns the last saved total, or null if there is none.</summary>
    public Given? Get() => _database.Read(session => Value(session, BytesKey) is { } bytes
        && Value(session, SinceKey) is { } since ? new Given(bytes, since) : null);

    /// <summary>Durably replaces the total.</summary>
    public void Save(Given given) => _database.Write(session =>
    {
        foreach (var (key, value) in new[] { (BytesKey, given.Bytes), (SinceKey, given.SinceMs) })
            session.Execute(
                "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $value)", ("$key", key), ("$value", value));
        return 0;
    });

    private static long? Value(SqlSession session, string key) =>
        session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", key));
}
