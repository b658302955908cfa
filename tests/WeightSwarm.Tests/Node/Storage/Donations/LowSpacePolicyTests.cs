using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class LowSpacePolicyTests : IDisposable
{
    private const long Start = 1_800_000_000_000, Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour;

    private readonly Guid _donation = Guid.NewGuid();
    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Start));
    private readonly NodeStore _store;
    private LowSpacePolicy _policy;

    public LowSpacePolicyTests()
    {
        _store = NodeStore.Open(_folder.Root, _time);
        _policy = new LowSpacePolicy(_store.Values, new Clock(_time));
    }

    [Fact]
    public void BriefShortage_ReleasesNothing()
    {
        Assert.Null(AdvanceAndApply(0));
        Assert.Null(AdvanceAndApply(59 * Minute));
        Assert.Null(_policy.Apply(_donation, null, TimingProfile.Real));
        Assert.Null(AdvanceAndApply(59 * Minute));
    }

    [Fact]
    public void LastingShortage_AcceptsOneCopyAfterAWeek_AndSetsNoDeadline()
    {
        Assert.Null(AdvanceAndApply(0));
        Assert.False(AdvanceAndApply(Hour)!.AcceptsOneCopy);
        Assert.False(AdvanceAndApply(7 * Day - Minute)!.AcceptsOneCopy);
        Assert.True(AdvanceAndApply(Minute) is { AcceptsOneCopy: true, DeadlineUnixMs: null });
        Assert.Null(_policy.Apply(_donation, null, TimingProfile.Real));
        Assert.Null(AdvanceAndApply(0));
    }

    [Fact]
    public void DaemonDowntime_DoesNotCount()
    {
        AdvanceAndApply(0);
        AdvanceAndApply(2 * Day);
        _time.Advance(TimeSpan.FromMilliseconds(30 * Day));
        _policy = new LowSpacePolicy(_store.Values, new Clock(_time));
        Assert.False(AdvanceAndApply(0)!.AcceptsOneCopy);
        Assert.False(AdvanceAndApply(5 * Day)!.AcceptsOneCopy);
        Assert.True(AdvanceAndApply(Hour)!.AcceptsOneCopy);
    }

    [Fact]
    public void WhileDeletingFreesNothing_TheTargetStaysRequired()
    {
        AdvanceAndApply(0);
        Assert.True(AdvanceAndApply(8 * Day)!.AcceptsOneCopy);
        var demand = CreateDemand(ReleaseReason.LowSpace);
        Assert.Equal(
            demand with { NeedsTarget = true }, _policy.Apply(_donation, demand, TimingProfile.Real, unfreedBytes: 1));
    }

    [Fact]
    public void OtherReleaseReasons_AreNotDelayed()
    {
        var drain = CreateDemand(ReleaseReason.Drain);
        Assert.Same(drain, _policy.Apply(_donation, drain, TimingProfile.Real));
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    private FreeUpSpaceRequest? AdvanceAndApply(long ms)
    {
        _time.Advance(TimeSpan.FromMilliseconds(ms));
        return _policy.Apply(_donation, CreateDemand(ReleaseReason.LowSpace), TimingProfile.Real);
    }

    private static FreeUpSpaceRequest CreateDemand(ReleaseReason reason) =>
        new("/disk", reason, 1, null, ImmutableSortedDictionary<Hash256, SliceSet>.Empty);
}
