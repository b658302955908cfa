using System.Text;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class GossipRecordStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Upsert_Records_ComeBackAfterReopening()
    {
        var records = new[]
        {
            CreateRecord("a", 3, "", seq: 5, expires: 100, "one"),
            CreateRecord("a", 4, "model", seq: ulong.MaxValue, expires: long.MaxValue, "two"),
            CreateRecord("a", 4_000_000_000, "unknown kind", seq: 0, expires: 0, ""),
        };
        using (var store = StoreFiles.Open(_folder)) store.Records.Upsert(records);

        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(records.Select(Format).Order(), reopened.Records.LoadAll().Select(Format).Order());
        Assert.Equal(3, reopened.Records.Count());
    }

    [Fact]
    public void Upsert_SameRegister_ReplacesAlsoWithinOneBatch()
    {
        using var store = StoreFiles.Open(_folder);
        store.Records.Upsert([CreateRecord("a", 3, "", 9, 100, "first")]);
        store.Records.Upsert([CreateRecord("a", 3, "", 1, 50, "second"), CreateRecord("a", 3, "", 2, 60, "third")]);
        Assert.Equal([Format(CreateRecord("a", 3, "", 2, 60, "third"))], store.Records.LoadAll().Select(Format));
    }

    [Fact]
    public void Upsert_FailingBatch_WritesNothing()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.Throws<TimeZoneNotFoundException>(() => store.Records.Upsert(CreateFailingBatch()));
        Assert.Equal(0, store.Records.Count());
        store.Records.Upsert([CreateRecord("b", 3, "", 1, 1, "")]);
        Assert.Equal(1, store.Records.Count());
    }

    [Fact]
    public void Upsert_CrashAfterReturn_LosesNothing()
    {
        using var store = StoreFiles.Open(_folder);
        store.Records.Upsert(
            Enumerable.Range(0, 5_000).Select(n => CreateRecord($"{n}", 5, "", 1, n, new string('x', 300))));
        using var crashed = StoreFiles.SnapshotAsCrashed(_folder);
        using var after = StoreFiles.Open(crashed);
        Assert.Equal(5_000, after.Records.Count());
    }

    [Fact]
    public void Delete_Registers_RemovesExactlyThose()
    {
        using var store = StoreFiles.Open(_folder);
        var (a, b, c) = (CreateRecord("a", 3, "", 1, 1, ""), CreateRecord("a", 4, "", 1, 1, ""),
            CreateRecord("a", 3, "s", 1, 1, ""));
        store.Records.Upsert([a, b, c]);
        store.Records.Delete([a.Key, CreateRecord("z", 1, "", 1, 1, "").Key]);
        Assert.Equal(new[] { b, c }.Select(Format).Order(), store.Records.LoadAll().Select(Format).Order());
    }

    private static IEnumerable<StoredRecord> CreateFailingBatch()
    {
        yield return CreateRecord("a", 3, "", 1, 1, "");
        throw new TimeZoneNotFoundException("in the middle of the batch");
    }

    private static StoredRecord CreateRecord(
        string author, uint kind, string subject, ulong seq, long expires, string bytes) => new(
            new StoredRecordKey(
                NodeId.FromPublicKey(Encoding.UTF8.GetBytes(author)), kind, Encoding.UTF8.GetBytes(subject)),
            seq, expires, Encoding.UTF8.GetBytes(bytes));

    private static string Format(StoredRecord record)
    {
        var (author, kind, subject) = record.Key;
        return $"{author} {kind} {Encoding.UTF8.GetString(subject.Span)} {record.Seq} {record.ExpiresMs} " +
            Encoding.UTF8.GetString(record.Envelope.Span);
    }
}
