using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store.Released;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class CopyHistoryStoreTests : IDisposable
{
    private const long Hour = CopyHistoryStore.HourMs, Month = CopyHistoryStore.MonthMs, Year = 365 * 24 * Hour;

    private static readonly Hash256 _one = Hash256.Compute([1]), _two = Hash256.Compute([2]);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Note_Changes_MakeOneRowAnHourWithTheFewest()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            Note(store, 0, 3);
            Note(store, Hour / 2, 1);
            Note(store, Hour - 1, 3);
        }
        using var again = StoreFiles.Open(_folder);
        Note(again, Hour, 3);
        Note(again, 5 * Hour, 3);
        Note(again, 7 * Hour, 2);
        Note(again, 6 * Hour, 1);
        again.CopyHistory.Record([(_two, 9)], 7 * Hour);
        Assert.Equal([(0, 1), (Hour, 3), (7 * Hour, 2)], Of(again, _one));
        Assert.Equal([(7 * Hour, 9)], Of(again, _two));
    }

    [Fact]
    public void Note_ModelThatStaysAsItIs_HasARowAMonthForAYear()
    {
        using var store = StoreFiles.Open(_folder);
        for (var day = 0; day < 3 * 365; day++) Note(store, day * 24 * Hour, 3);
        var rows = Of(store, _one);
        Assert.Equal(Enumerable.Repeat(Month, rows.Count - 1), rows.Zip(rows.Skip(1), (a, b) => b.Since - a.Since));
        Assert.InRange(rows[0].Since, (2 * Year) - (2 * Month), 2 * Year);
    }

    [Fact]
    public void Note_AfterTheClockWasAhead_KeepsRecording()
    {
        using var store = StoreFiles.Open(_folder);
        Note(store, 0, 3);
        Note(store, Year, 1);
        Note(store, 2 * Hour, 2);
        Assert.Equal([(0, 3), (2 * Hour, 2)], Of(store, _one).Take(2));
    }

    [Fact]
    public void Store_OfTheReleasedProgram_BeginsItsHistory()
    {
        using var released = new TempFolder();
        using var store = NodeStore.Open(ReleasedState.UnpackInto(released.Root), StoreFiles.Time);
        Assert.Empty(Of(store, _one));
        Note(store, 5, 2);
        Assert.Equal([(5, 2)], Of(store, _one));
    }

    private static void Note(NodeStore store, long atMs, int copies) =>
        store.CopyHistory.Record([(_one, copies)], atMs);

    private static List<(long Since, int Copies)> Of(NodeStore store, Hash256 model) =>
        [.. store.CopyHistory.GetHistory(model).Select(row => (row.SinceMs, row.Copies))];
}
