using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>
/// Tests which slices become suspect after a power cut, and that other kinds of shutdown leave them alone.
/// </summary>
public sealed class PowerCutRecoveryTests : IDisposable
{
    private const long Start = 1_800_000_000_000, Minute = 60_000;

    private static readonly LocalModelKey
        _donated = new(Hash256.Compute("a"u8), "/d/models/a"), _inPlace = new(Hash256.Compute("b"u8), "/home/me/b");
    private static readonly Donation _donation = new(Guid.NewGuid(), "/d", 10, 1, 5, Returning: false);

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(Start);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Open_AfterPowerCut_SuspectsSlicesFromLastTenMinutes()
    {
        using var crashed = Crash(VerifySlices);
        using var store = NodeStore.Open(crashed.Root, _time, "second");

        Assert.Equal(2, store.SuspectSliceCount);
        Assert.Equal(SliceSet.Create([0]), store.Models.Find(_donated)!.Verified);
        Assert.Equal([1, 2], store.Scrubs.ListSuspect(_donated));
        // In-place slices stay verified, but are scrubbed first.
        Assert.Equal(SliceSet.Create([7]), store.Models.Find(_inPlace)!.Verified);
        Assert.Empty(store.Scrubs.ListSuspect(_inPlace));
        Assert.Equal(
            [(_donated, 0, null), (_inPlace, 7, 0L)],
            store.Scrubs.ListReadTimes().OrderBy(r => r.Slice).Select(r => (r.Key, r.Slice, r.ReadMs)));
    }

    [Fact]
    public void Open_AfterProcessWasKilled_SuspectsNothing()
    {
        using var crashed = Crash(VerifySlices);
        using var store = NodeStore.Open(crashed.Root, _time, "first");

        Assert.Equal(0, store.SuspectSliceCount);
        Assert.Equal(SliceSet.Create([0, 1, 2]), store.Models.Find(_donated)!.Verified);
    }

    [Fact]
    public void Open_AfterCleanShutdownAndReboot_SuspectsNothing()
    {
        using (var store = NodeStore.Open(_folder.Root, _time, "first")) VerifySlices(store);
        using var again = NodeStore.Open(_folder.Root, _time, "second");

        Assert.Equal(0, again.SuspectSliceCount);
        Assert.Equal(SliceSet.Create([0, 1, 2]), again.Models.Find(_donated)!.Verified);
    }

    [Fact]
    public void Open_KilledAfterPowerCut_KeepsSuspectSlices()
    {
        using var crashed = Crash(VerifySlices);
        using var store = NodeStore.Open(crashed.Root, _time, "second");
        using var crashedTwice = StoreFiles.SnapshotAsCrashed(crashed);
        using var third = NodeStore.Open(crashedTwice.Root, _time, "second");

        Assert.Equal(0, third.SuspectSliceCount);
        Assert.Equal([1, 2], third.Scrubs.ListSuspect(_donated));
        Assert.Equal(SliceSet.Create([0]), third.Models.Find(_donated)!.Verified);
    }

    /// <summary>Without a boot id, a reboot cannot be ruled out.</summary>
    [Fact]
    public void Open_WithoutBootId_TreatsCrashAsPowerCut()
    {
        using var crashed = Crash(VerifySlices, boot: "");
        using var store = NodeStore.Open(crashed.Root, _time, "");

        Assert.Equal(2, store.SuspectSliceCount);
    }

    [Fact]
    public void Open_WithClockIn1970_SuspectsOnlyLatestSlices()
    {
        using var crashed = Crash(VerifySlices);
        _time.UnixMs = 30_000;
        using var again = NodeStore.Open(crashed.Root, _time, "second");

        Assert.Equal([1, 2], again.Scrubs.ListSuspect(_donated));
    }

    [Fact]
    public void Open_AfterClockWasAhead_SuspectsFutureDatedSlices()
    {
        using var crashed = Crash(store =>
        {
            VerifySlices(store);
            _time.UnixMs = Start + 365L * 24 * 60 * Minute;
            store.Models.MarkSliceVerified(_donated, 3);
            _time.UnixMs = Start + 60 * Minute;
        });
        using var again = NodeStore.Open(crashed.Root, _time, "second");

        Assert.Equal([1, 2, 3], again.Scrubs.ListSuspect(_donated));
    }

    /// <summary>
    /// Verifies slice 0 early, slice 1 exactly ten minutes before slice 2, and an in-place slice together with slice 2.
    /// </summary>
    private void VerifySlices(NodeStore store)
    {
        store.Donations.Save(_donation);
        store.Models.Add(_donated, _donation.Id, []);
        store.Models.Add(_inPlace, donation: null, []);
        store.Models.MarkSliceVerified(_donated, 0);
        _time.UnixMs = Start + Minute;
        store.Models.MarkSliceVerified(_donated, 1);
        _time.UnixMs = Start + 11 * Minute;
        store.Models.MarkSliceVerified(_donated, 2);
        store.Models.MarkSliceVerified(_inPlace, 7);
        _time.UnixMs = Start + 60 * Minute;
    }

    private TempFolder Crash(Action<NodeStore> run, string boot = "first")
    {
        using var store = NodeStore.Open(_folder.Root, _time, boot);
        run(store);
        return StoreFiles.SnapshotAsCrashed(_folder);
    }
}
