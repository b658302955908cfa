using System.Collections.Immutable;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class LowSpacePolicyTests : IDisposable
{
    private const long Start = 1_800_000_000_000, Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour;

    private readonly Guid _donation = Guid.NewGuid();
    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(Start));
    private readonly NodeStore _store;
    private LowSpacePolicy _room;

    public LowSpacePolicyTests()
    {
        _store = NodeStore.Open(_folder.Root, _time);
        _room = new LowSpacePolicy(_store.Shortages, new Clock(_time));
    }

    [Fact]
    public void ShortDip_GivesNothingUp()
    {
        Assert.Null(After(0));
        Assert.Null(After(59 * Minute));
        Assert.Null(_room.Apply(_donation, null, Timings.Real));
        Assert.Null(After(59 * Minute));
    }

    [Fact]
    public void Shortage_ThatLasts_GivesUp_AndTheOwnerWinsAfterAWeek()
    {
        Assert.Null(After(0));
        Assert.Equal(Start + Hour + 7 * Day, After(Hour)!.DeadlineUnixMs);
        Assert.Equal(Start + Hour + 7 * Day, After(3 * Day)!.DeadlineUnixMs);
        Assert.Null(_room.Apply(_donation, null, Timings.Real));
        Assert.Null(After(0));
    }

    [Fact]
    public void TimeInWhichTheDaemonIsOff_DoesNotCount()
    {
        After(0);
        After(2 * Day);
        _time.Advance(TimeSpan.FromMilliseconds(30 * Day));
        _room = new LowSpacePolicy(_store.Shortages, new Clock(_time));
        Assert.Equal(Start + 37 * Day + Hour, After(0)!.DeadlineUnixMs);
    }

    [Fact]
    public void OtherReasons_WaitForNothing()
    {
        var drain = Demand(ReleaseReason.Drain);
        Assert.Same(drain, _room.Apply(_donation, drain, Timings.Real));
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    private ReleaseDemand? After(long ms)
    {
        _time.Advance(TimeSpan.FromMilliseconds(ms));
        return _room.Apply(_donation, Demand(ReleaseReason.LowSpace), Timings.Real);
    }

    private static ReleaseDemand Demand(ReleaseReason reason) =>
        new("/disk", reason, 1, null, ImmutableSortedDictionary<Hash256, SliceSet>.Empty);
}
