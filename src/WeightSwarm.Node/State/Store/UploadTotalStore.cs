namespace WeightSwarm.Node.State.Store;

/// <summary>The bytes of model data uploaded over BitTorrent since a time in Unix milliseconds.</summary>
internal sealed record UploadTotal(long Bytes, long SinceMs);

/// <summary>Stores the node's upload total. Thread-safe.</summary>
internal sealed class UploadTotalStore(Database database)
{
    private const string BytesKey = "given_bytes", SinceKey = "given_since_ms";

    public UploadTotal? Get() => database.Read(session => session.GetMeta(BytesKey) is { } bytes
        && session.GetMeta(SinceKey) is { } since ? new UploadTotal(bytes, since) : null);

    public void Save(UploadTotal total) => database.Write(session =>
    {
        session.SetMeta(BytesKey, total.Bytes);
        session.SetMeta(SinceKey, total.SinceMs);
    });
}
