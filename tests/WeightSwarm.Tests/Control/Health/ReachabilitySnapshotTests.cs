using WeightSwarm.Control.Networks;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;

namespace WeightSwarm.Tests.Control.Health;

public sealed class ReachabilitySnapshotTests
{
    private const long Night = 8 * 3_600_000;

    [Fact]
    public void OnlyPeer_IsOfflineInEveryReport_OnceItHasBeenSilentForThreeProbes()
    {
        var rig = new CoreRig();
        var (session, record) = (rig.OpenLink(2), rig.NodeRecord(2));
        rig.Frame(session, CoreRig.Push(record));
        rig.Handle(new CoreInput.SessionClosed(session));
        rig.Ticks(2_000);
        Assert.Equal((true, "online"), Read());
        rig.Ticks(1_500);
        Assert.Equal((false, "away"), Read());

        (bool, string) Read() => (
            rig.Core.GetReachability(rig.Now)!.IsOnline(record.Author),
            Assert.Single(PeerReplyMapper.Map(rig.Core, rig.Now).Peers).Liveness);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void PingThatWaitedDuringSleep_DoesNotMakeOldRecordsLookNew(bool monotonicClockStops)
    {
        var rig = new CoreRig(drill: false);
        rig.Publish(ReplicationPolicy.Default);
        var (session, eveningMs) = (rig.OpenLink(2), rig.Now.UnixMs);
        var record = RecordEnvelopeCodec.Write(
            new SimKey(7, 4), rig.Core.Network, RecordKind.Node, [], new V1.Node(), 1, eveningMs, 3 * Night);
        SleepForANight(rig, monotonicClockStops);

        rig.Frame(session, new V1.Frame { Ping = new V1.Ping { UnixMs = (ulong)eveningMs } });
        rig.Ticks(2 * TimingProfile.Real.ProbeMs);
        rig.Frame(rig.OpenLink(3), CoreRig.Push(record));

        Assert.Equal(rig.Now.UnixMs - eveningMs, rig.Now.MonotonicMs - rig.Core.GetUnheardSinceMs(record.Author));
        Assert.Equal(0, rig.Core.PeersAheadMs);
    }

    [Fact]
    public void SleepReportedTwice_ClosesOnlyTheStreamsFromBeforeIt()
    {
        var rig = new CoreRig();
        rig.OpenLink(2);
        SleepForANight(rig, monotonicClockStops: false);
        rig.OpenLink(3);

        rig.Handle(new CoreInput.EventLoopLagged(Night));

        Assert.Equal(new SimKey(7, 3).Id, Assert.Single(rig.Core.Peers).Peer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void TimeAwake_StartsAgainAfterSleep(bool monotonicClockStops)
    {
        var rig = new CoreRig();
        rig.Ticks(20_000);
        Assert.Equal(20_000, rig.Core.GetReachability(rig.Now)!.AwakeMs);
        SleepForANight(rig, monotonicClockStops);
        Assert.Equal(0, rig.Core.GetReachability(rig.Now)!.AwakeMs);
        rig.Ticks(1_000);
        Assert.Equal(1_000, rig.Core.GetReachability(rig.Now)!.AwakeMs);
    }

    private static void SleepForANight(CoreRig rig, bool monotonicClockStops)
    {
        if (monotonicClockStops) rig.SetClock(rig.Now.UnixMs + Night);
        else rig.Wait(Night);
        rig.Handle(monotonicClockStops ? new CoreInput.Tick() : new CoreInput.EventLoopLagged(Night));
    }
}
