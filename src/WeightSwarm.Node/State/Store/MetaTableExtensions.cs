namespace WeightSwarm.Node.State.Store;

/// <summary>Accesses <c>meta</c>, the key-value table for state that has no table of its own.</summary>
internal static class MetaTableExtensions
{
    private const string Select = "SELECT value FROM meta WHERE key = $key";

    public static long? GetMeta(this SqlSession session, MetaKey key) => session.Scalar(Select, ("$key", key.Name));

    public static string? GetMetaText(this SqlSession session, MetaKey key) =>
        session.QueryOne(Select, row => row.GetString(0), ("$key", key.Name));

    public static byte[]? GetMetaBytes(this SqlSession session, MetaKey key) =>
        session.QueryOne(Select, row => row.ReadBytes(0), ("$key", key.Name));

    /// <summary>Stores an integer, string or blob; null deletes the key. Returns the changed row count.</summary>
    public static int SetMeta(this SqlSession session, MetaKey key, object? value) => session.Execute(
        value is null ? "DELETE FROM meta WHERE key = $key"
            // An update writes only the pages that differ. Replacing the row would write all of them, and the index.
            : "INSERT INTO meta (key, value) VALUES ($key, $value) ON CONFLICT DO UPDATE SET value = $value",
        ("$key", key.Name), ("$value", value));

    public static long? GetMeta(this Database database, MetaKey key) => database.Read(session => session.GetMeta(key));

    /// <summary>Stores a value in a transaction of its own; null deletes the key.</summary>
    public static void SetMeta(this Database database, MetaKey key, object? value) =>
        database.Write(session => session.SetMeta(key, value));

    /// <summary>Lists the models that have a key made of the prefix and the model's id.</summary>
    public static List<Hash256> ListMetaModels(this Database database, MetaKey prefix) => database.Read(session =>
        session.Query(
            $"SELECT substr(key, {prefix.Name.Length + 1}) FROM meta WHERE {prefix.Condition}",
            row => Hash256.TryParseHex(row.GetString(0), out var model) ? model : default));
}
