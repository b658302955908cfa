using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Tests.Core.Gossip;

namespace WeightSwarm.Tests.Core.Swarm;

public sealed class ReachabilitySnapshotTests
{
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
    public void TimeAwake_StartsAgainAfterSleep(bool monotonicClockStops)
    {
        const long Night = 8 * 3_600_000;
        var rig = new CoreRig();
        rig.Ticks(20_000);
        Assert.Equal(20_000, rig.Core.GetReachability(rig.Now)!.AwakeMs);
        if (monotonicClockStops) rig.SetClock(rig.Now.UnixMs + Night);
        else rig.Wait(Night);
        rig.Handle(monotonicClockStops ? new CoreInput.Tick() : new CoreInput.EventLoopLagged(Night));
        Assert.Equal(0, rig.Core.GetReachability(rig.Now)!.AwakeMs);
        rig.Ticks(1_000);
        Assert.Equal(1_000, rig.Core.GetReachability(rig.Now)!.AwakeMs);
    }
}
