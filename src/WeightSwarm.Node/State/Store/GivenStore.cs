namespace WeightSwarm.Node.State.Store;

/// <summary>What the node has sent to others since it began.</summary>
/// <param name="Bytes">Of models, over BitTorrent.</param>
/// <param name="SinceMs">Unix milliseconds since when it is counted.</param>
internal sealed record Given(long Bytes, long SinceMs);

/// <summary>Keeps how much the node has given. May be called from any thread.</summary>
internal sealed class GivenStore
{
    private const string BytesKey = "given_bytes", SinceKey = "given_since_ms";

    private readonly Database _database;

    internal GivenStore(Database database) => _database = database;

    /// <summary>What was saved last; null: nothing yet.</summary>
    public Given? Get() => _database.Read(session => Value(session, BytesKey) is { } bytes
        && Value(session, SinceKey) is { } since ? new Given(bytes, since) : null);

    /// <summary>Replaces it. Durable.</summary>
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
