using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using Record = WeightSwarm.Core.Protocol.Records.Record;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Interoperability of two next-version nodes connected through a node of this version.</summary>
public sealed class MixedSwarmTests
{
    private readonly MixedSwarm _swarm = new();
    private readonly MixedSwarm.Node _next, _old, _other;

    public MixedSwarmTests()
    {
        (_next, _old, _other) = (_swarm.Add(isNext: true), _swarm.Add(isNext: false), _swarm.Add(isNext: true));
        _swarm.Publish(
            _next, TestRecords.Charter(TestRecords.Founder, Policy.Default with { Timings = Timings.Drill }));
    }

    /// <summary>Creates records of kind 999 with various subjects, and node records with next-version fields.</summary>
    private List<Record> Later(int count, int firstKey) =>
    [
        .. Enumerable.Range(firstKey, count).SelectMany(number => new[]
        {
            TestRecords.Of(new SimKey(7, number), (RecordKind)999, [(byte)number], LaterFrames.With(new V1.Claim()),
                30_000, issuedMs: _swarm.Now.UnixMs),
            TestRecords.Of(new SimKey(7, number), RecordKind.Node, [],
                LaterFrames.With(new V1.Node { Version = "2.0" }), 30_000, issuedMs: _swarm.Now.UnixMs),
        }),
    ];

    [Fact]
    public void Records_OfTheNextVersion_PassThroughANodeOfThisOne()
    {
        _swarm.Connect(_next, _old);
        _swarm.Connect(_other, _old);
        _swarm.Pass(1_000);
        var records = Later(5, firstKey: 50);
        foreach (var record in records) _swarm.Publish(_next, record);
        _swarm.Pass(2_000);
        Assert.True(_old.HasAll(records), "the old node is missing next-version records");
        Assert.True(_other.HasAll(records), "the old node did not forward next-version records");
        AssertPeace();
    }

    [Fact]
    public void Records_ThatOnlyOneSideHas_AreReconciledBetweenVersions()
    {
        var (first, second, third) = (Later(60, 50), Later(40, 120), Later(20, 170));
        foreach (var record in first) _swarm.Publish(_next, record);
        foreach (var record in second) _swarm.Publish(_old, record);
        foreach (var record in third) _swarm.Publish(_other, record);
        _swarm.Connect(_next, _old);
        Assert.True(_old.HasAll(first) && _next.HasAll(second), "the new stream did not reconcile both sides");
        _swarm.Connect(_old, _other);
        _swarm.Pass(2_000);
        foreach (var node in new[] { _next, _old, _other })
            Assert.True(node.HasAll([.. first, .. second, .. third]), $"node {node.Number} is missing records");
        AssertPeace();
    }

    [Fact]
    public void Streams_BetweenVersions_LiveThroughManyPeriods()
    {
        _swarm.Connect(_next, _old);
        _swarm.Connect(_old, _other);
        _swarm.Pass(4 * Timings.Drill.ProbeMs * Timings.Drill.ProbeMisses);
        Assert.Equal(2, _old.Core.Peers.Count(peer => peer is { Active: true, RttMs: >= 0 }));
        AssertPeace();
    }

    private void AssertPeace()
    {
        Assert.Empty(_swarm.Closed);
        foreach (var node in new[] { _next, _old, _other }) Assert.Empty(node.Core.Violations);
    }
}
