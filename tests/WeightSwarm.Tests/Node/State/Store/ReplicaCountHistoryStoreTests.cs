using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class ReplicaCountHistoryStoreTests : IDisposable
{
    private const long Hour = ReplicaCountHistoryStore.HourMs, Month = ReplicaCountHistoryStore.MonthMs,
        Year = 365 * 24 * Hour;

    private static readonly Hash256 _one = Hash256.Compute([1]), _two = Hash256.Compute([2]);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Record_KeepsEveryDrop_AndDelaysTheRiseAfterIt()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            RecordCopies(store, 0, 2);
            RecordCopies(store, 1, 3);
            RecordCopies(store, Hour / 2, 1);
            RecordCopies(store, Hour - 1, 3);
        }
        using var reopened = StoreFiles.Open(_folder);
        RecordCopies(reopened, Hour, 3);
        RecordCopies(reopened, 2 * Hour, 3);
        RecordCopies(reopened, 5 * Hour, 3);
        RecordCopies(reopened, 7 * Hour, 2);
        RecordCopies(reopened, 6 * Hour, 1);
        reopened.CopyHistory.Record([(_two, 9)], 7 * Hour);
        Assert.Equal([(0, 2), (1, 3), (Hour / 2, 1), (2 * Hour, 3), (7 * Hour, 2)], GetHistory(reopened, _one));
        Assert.Equal([(7 * Hour, 9)], GetHistory(reopened, _two));
    }

    [Fact]
    public void Record_RandomCounts_NeverShowsMoreCopiesThanThereWere_InFewRows()
    {
        using var store = StoreFiles.Open(_folder);
        var random = new Random(1);
        var counts = Enumerable.Range(0, 600).Select(minute => (At: minute * 60_000L, Copies: random.Next(4))).ToList();
        foreach (var (at, copies) in counts) RecordCopies(store, at, copies);

        var rows = GetHistory(store, _one);
        Assert.Subset(counts.ToHashSet(), rows.ToHashSet());
        Assert.All(counts, count => Assert.InRange(rows.Last(row => row.Since <= count.At).Copies, 0, count.Copies));
        Assert.InRange(rows.Count, 10, 6 * 11);
    }

    [Fact]
    public void Record_UnchangedModel_KeepsMonthlyRowsForAYear()
    {
        using var store = StoreFiles.Open(_folder);
        for (var day = 0; day < 3 * 365; day++) RecordCopies(store, day * 24 * Hour, 3);
        var rows = GetHistory(store, _one);
        Assert.Equal(Enumerable.Repeat(Month, rows.Count - 1), rows.Zip(rows.Skip(1), (a, b) => b.Since - a.Since));
        Assert.InRange(rows[0].Since, (2 * Year) - (2 * Month), 2 * Year);
    }

    [Fact]
    public void Record_AfterClockWasAhead_KeepsRecording()
    {
        using var store = StoreFiles.Open(_folder);
        RecordCopies(store, 0, 3);
        RecordCopies(store, Year, 1);
        RecordCopies(store, 2 * Hour, 2);
        Assert.Equal([(0, 3), (2 * Hour, 2)], GetHistory(store, _one).Take(2));
    }

    [Fact]
    public void StoreFromPreviousRelease_StartsEmptyHistory()
    {
        using var released = new TempFolder();
        using var store = NodeStore.Open(ReleasedState.UnpackInto(released.Root), StoreFiles.Time);
        Assert.Empty(GetHistory(store, _one));
        RecordCopies(store, 5, 2);
        Assert.Equal([(5, 2)], GetHistory(store, _one));
    }

    private static void RecordCopies(NodeStore store, long atMs, int copies) =>
        store.CopyHistory.Record([(_one, copies)], atMs);

    private static List<(long Since, int Copies)> GetHistory(NodeStore store, Hash256 model) =>
        [.. store.CopyHistory.GetHistory(model).Select(row => (row.SinceMs, row.Copies))];
}
