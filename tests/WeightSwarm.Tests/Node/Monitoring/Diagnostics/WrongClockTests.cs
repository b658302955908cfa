using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>A node whose wall clock is off by days reports it and does not expire other nodes' records.</summary>
public sealed class WrongClockTests
{
    private const int Newcomer = 9;

    private readonly CoreRig _bench = new();
    private readonly List<SessionId> _peers = [];
    private long _skewMs;

    [Theory]
    [InlineData(3 * TestRecords.Day)]
    [InlineData(-3 * TestRecords.Day)]
    public void Clock_ContradictedByMostPeers_IsReported_AndExpiresNothing(long skewMs)
    {
        ConnectPeers(3);
        SetClock(skewMs);
        ReceivePings(liars: 1);
        PushNewcomerRecord();
        // If the clock is behind, other nodes' records appear to come from the future.
        Assert.Equal(skewMs > 0, _bench.Core.Nodes.ContainsKey(new SimKey(7, Newcomer).Id));
        Assert.Equal(-skewMs, _bench.Core.PeersAheadMs);
        var diagnostic =
            Assert.Single(CheckSelf(_bench.Core), t => t.Kind == DiagnosticKinds.ClockWrong);
        Assert.Contains($"3 days {(skewMs > 0 ? "ahead of" : "behind")}", diagnostic.Text, StringComparison.Ordinal);

        SetClock(0);
        ReceivePings(liars: 0);
        Assert.DoesNotContain(
            CheckSelf(_bench.Core), t => t.Kind == DiagnosticKinds.ClockWrong);
    }

    [Fact]
    public void ClockOffset_IgnoresMinorityOfPeers()
    {
        ConnectPeers(3);
        ReceivePings(liars: 1);
        Assert.Equal(0, _bench.Core.PeersAheadMs);
        SetClock(3 * TestRecords.Day);
        Assert.Equal(0, _bench.Core.PeersAheadMs);
        ReceivePings(liars: 0);
        foreach (var peer in _peers) _bench.Handle(new CoreInput.SessionClosed(peer));
        _bench.Ticks(3 * TimingProfile.Drill.ProbeMs);
        Assert.Equal(-3 * TestRecords.Day, _bench.Core.PeersAheadMs);
    }

    private void ConnectPeers(int peers)
    {
        // Node 1 is the local node.
        for (var peer = 2; peer <= peers + 1; peer++) _peers.Add(_bench.OpenLink(peer));
        ReceivePings(liars: 0);
    }

    private void SetClock(long skewMs)
    {
        _bench.SetClock(TrueMs + skewMs);
        _skewMs = skewMs;
        _bench.Handle(new CoreInput.Tick());
    }

    private long TrueMs => _bench.Now.UnixMs - _skewMs;

    /// <summary>Delivers three rounds of pings carrying the peers' clocks.</summary>
    private void ReceivePings(int liars)
    {
        for (var n = 0; n < 3; n++)
        {
            _bench.Ticks(TimingProfile.Drill.ProbeMs);
            foreach (var (at, peer) in _peers.Index())
                _bench.ReportClock(peer, TrueMs + (at < liars ? TestRecords.Day : 0));
        }
    }

    /// <summary>Delivers the record of an unknown node through a peer.</summary>
    private void PushNewcomerRecord() => _bench.Frame(_peers[0], CoreRig.Push(RecordEnvelopeCodec.Write(
        new SimKey(7, Newcomer), TestRecords.Network, RecordKind.Node, [], new V1.Node(), 1, TrueMs, 30_000)));

    private static IEnumerable<Diagnostic> CheckSelf(SwarmCore core) =>
        new NodeSelfCheckDiagnostics().Check(new DiagnosticSnapshot(core, core.Now));
}
