namespace WeightSwarm.Node.State.Store;

/// <summary>Reads and writes integers in the <c>meta</c> table.</summary>
internal static class MetaValues
{
    public static long? GetMeta(this SqlSession session, string key) =>
        session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", key));

    /// <summary>Stores a value, or deletes the key for null. Returns the number of rows changed.</summary>
    public static int SetMeta(this SqlSession session, string key, long? value) => session.Execute(
        value is null ? "DELETE FROM meta WHERE key = $key"
            : "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $value)",
        ("$key", key), ("$value", value));
}
