using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class ScrubStateStoreTests : IDisposable
{
    private static readonly LocalModelKey _a = new(Hash256.Compute("a"u8), "/d/a"),
        _b = new(Hash256.Compute("b"u8), "/d/b");

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private NodeStore _store;

    public ScrubStateStoreTests()
    {
        _store = NodeStore.Open(_folder.Root, _time);
        _store.Models.Add(_a, donation: null, []);
        _store.Models.Add(_b, donation: null, []);
        foreach (var slice in new[] { 0, 1, 2 }) _store.Models.MarkSliceVerified(_a, slice);
        _store.Models.MarkSliceVerified(_b, 0);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void ReadTimes_SurviveRestart()
    {
        _store.Scrubs.Save([(_a, 1, 5), (_b, 0, 6), (new LocalModelKey(_a.Model, "/gone"), 0, 7)], []);
        _store.Scrubs.Save([(_a, 1, 8)], []);
        Restart();
        Assert.Equal(
            [(_a, 0, null), (_a, 1, 8L), (_a, 2, null), (_b, 0, (long?)6)],
            _store.Scrubs.ListReadTimes().OrderBy(r => r.Key.Folder).Select(r => (r.Key, r.Slice, r.ReadMs)));
        Assert.All(_store.Scrubs.ListReadTimes(), read => Assert.Equal(_time.UnixMs, read.VerifiedMs));
    }

    [Fact]
    public void Save_ReplacesAllCursors()
    {
        _store.Scrubs.Save([], [new ScrubCursor(_a, 1, 7, 77), new ScrubCursor(_b, 0, 1, 78)]);
        _store.Scrubs.Save([], [new ScrubCursor(_a, 2, 9, 79)]);
        Restart();
        Assert.Equal([new ScrubCursor(_a, 2, 9, 79)], _store.Scrubs.ListCursors());
    }

    [Fact]
    public void SuspectMark_SurvivesWithdrawal_AndSliceIsScrubbedFirst()
    {
        _store.Scrubs.Save([(_a, 1, 5)], []);
        _store.Models.WithdrawSlice(_a, 1);
        _store.Scrubs.MarkSuspect(_a, 1);
        Restart();
        Assert.Equal([1], _store.Scrubs.ListSuspect(_a));
        Assert.Empty(_store.Scrubs.ListSuspect(_b));
        _store.Models.MarkSliceVerified(_a, 1);
        _store.Scrubs.ClearSuspect(_a, 1);
        Assert.Empty(_store.Scrubs.ListSuspect(_a));
        Assert.Equal(0, _store.Scrubs.ListReadTimes().Single(r => r.Key == _a && r.Slice == 1).ReadMs);
    }

    [Fact]
    public void OldFaults_ArePruned()
    {
        _store.Scrubs.AddFault(new DiskFault("/d", 100, 1, "a"));
        _store.Scrubs.AddFault(new DiskFault("/d", 200, 2, "b"));
        Assert.Equal([new DiskFault("/d", 200, 2, "b")], _store.Scrubs.GetFaultsSince(150));
        Assert.Single(_store.Scrubs.GetFaultsSince(0));
    }

    [Fact]
    public void Progress_IsSavedOnceAMinute_OrWhenForced()
    {
        var progress = new ScrubProgressTracker(_store.Scrubs, _time);
        progress.RecordFinished(_a, 0, 5);
        progress.SetCursor(new ScrubCursor(_a, 1, 7, 77));
        progress.Save(force: false);
        Assert.Empty(_store.Scrubs.ListCursors());
        Assert.Equal(5, progress.GetReadTimes().Single(r => r.Key == _a && r.Slice == 0).ReadMs);
        _time.Advance(60_000);
        progress.Save(force: false);
        Assert.Single(_store.Scrubs.ListCursors());
        Assert.Equal(5, _store.Scrubs.ListReadTimes().Single(r => r.Key == _a && r.Slice == 0).ReadMs);
        progress.RecordFinished(_a, 1, startedMs: null);
        progress.Save(force: true);
        Assert.Empty(_store.Scrubs.ListCursors());
        Assert.Null(_store.Scrubs.ListReadTimes().Single(r => r.Key == _a && r.Slice == 1).ReadMs);
    }

    [Fact]
    public void Fault_DatedInTheFuture_AgesFromNow()
    {
        _store.Scrubs.AddFault(new DiskFault("/d", 2 * _time.UnixMs, 1, "a"));
        Assert.Single(_store.Scrubs.GetFaultsSince(_time.UnixMs));
        Assert.Empty(_store.Scrubs.GetFaultsSince(++_time.UnixMs));
    }

    [Fact]
    public void Progress_AfterRestart_ResumesAtCursor()
    {
        var before = new ScrubProgressTracker(_store.Scrubs, _time);
        before.SetCursor(new ScrubCursor(_a, 2, 9, 79));
        before.Save(force: true);
        Restart();
        var after = new ScrubProgressTracker(_store.Scrubs, _time);
        Assert.Equal(new ScrubCursor(_a, 2, 9, 79), after.GetCursor(_a, 2));
        Assert.Null(after.GetCursor(_a, 1));
        Assert.Null(after.GetCursor(_b, 2));
    }

    private void Restart()
    {
        _store.Dispose();
        _store = NodeStore.Open(_folder.Root, _time);
    }
}
