namespace WeightSwarm.Node.State.Store;

/// <summary>Accesses <c>meta</c>, the key-value table for state that has no table of its own.</summary>
internal static class MetaTableExtensions
{
    private const string Select = "SELECT value FROM meta WHERE key = $key";

    public static long? GetMeta(this SqlSession session, string key) =>
        session.Scalar(Select, ("$key", key));

    public static string? GetMetaText(this SqlSession session, string key) =>
        session.QueryOne(Select, row => row.GetString(0), ("$key", key));

    public static byte[]? GetMetaBytes(this SqlSession session, string key) =>
        session.QueryOne(Select, row => row.ReadBytes(0), ("$key", key));

    /// <summary>Stores an integer, string or blob; null deletes the key. Returns the changed row count.</summary>
    public static int SetMeta(this SqlSession session, string key, object? value) => session.Execute(
        value is null ? "DELETE FROM meta WHERE key = $key"
            : "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $value)",
        ("$key", key), ("$value", value));
}
