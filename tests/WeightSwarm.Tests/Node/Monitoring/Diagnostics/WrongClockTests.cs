using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>A node whose wall clock is off by days reports it and does not expire other nodes' records.</summary>
public sealed class WrongClockTests
{
    private const int Newcomer = 9;

    private readonly CoreBench _bench = new();
    private readonly List<SessionId> _peers = [];
    private long _wrongByMs;

    [Theory]
    [InlineData(3 * TestRecords.Day)]
    [InlineData(-3 * TestRecords.Day)]
    public void Clock_ThatMostPeersContradict_IsNamed_AndMakesNothingOld(long byMs)
    {
        Meet(3);
        SetClock(byMs);
        Hear(liars: 1);
        Tell();
        // If the clock is behind, other nodes' records appear to come from the future.
        Assert.Equal(byMs > 0, _bench.Core.Nodes.ContainsKey(new SimKey(7, Newcomer).Id));
        Assert.Equal(-byMs, _bench.Core.PeersAheadMs);
        var diagnostic =
            Assert.Single(SelfDiagnostics.CheckCore(_bench.Core), t => t.Kind == DiagnosticKinds.ClockWrong);
        Assert.Contains($"3 days {(byMs > 0 ? "ahead of" : "behind")}", diagnostic.Text, StringComparison.Ordinal);

        SetClock(0);
        Hear(liars: 0);
        Assert.DoesNotContain(SelfDiagnostics.CheckCore(_bench.Core), t => t.Kind == DiagnosticKinds.ClockWrong);
    }

    [Fact]
    public void Clock_OfAFewPeers_DecidesNothing()
    {
        Meet(3);
        Hear(liars: 1);
        Assert.Equal(0, _bench.Core.PeersAheadMs);
        SetClock(3 * TestRecords.Day);
        Assert.Equal(0, _bench.Core.PeersAheadMs);
        Hear(liars: 0);
        foreach (var peer in _peers) _bench.Handle(new CoreInput.SessionClosed(peer));
        _bench.Ticks(3 * Timings.Drill.ProbeMs);
        Assert.Equal(-3 * TestRecords.Day, _bench.Core.PeersAheadMs);
    }

    private void Meet(int peers)
    {
        // Node 1 is the local node.
        for (var peer = 2; peer <= peers + 1; peer++) _peers.Add(_bench.Linked(peer));
        Hear(liars: 0);
    }

    private void SetClock(long wrongByMs)
    {
        _bench.SetClock(TrueMs + wrongByMs);
        _wrongByMs = wrongByMs;
        _bench.Handle(new CoreInput.Tick());
    }

    private long TrueMs => _bench.Now.UnixMs - _wrongByMs;

    /// <summary>Delivers three rounds of pings carrying the peers' clocks.</summary>
    private void Hear(int liars)
    {
        for (var n = 0; n < 3; n++)
        {
            _bench.Ticks(Timings.Drill.ProbeMs);
            foreach (var (at, peer) in _peers.Index())
                _bench.Frame(peer, new V1.Frame
                {
                    Ping = new V1.Ping { Nonce = 1, UnixMs = (ulong)(TrueMs + (at < liars ? TestRecords.Day : 0)) },
                });
        }
    }

    /// <summary>Delivers the record of an unknown node through a peer.</summary>
    private void Tell() => _bench.Frame(_peers[0], CoreBench.Push(EnvelopeCodec.Write(
        new SimKey(7, Newcomer), TestRecords.Network, RecordKind.Node, [], new V1.Node(), 1, TrueMs, 30_000)));
}
