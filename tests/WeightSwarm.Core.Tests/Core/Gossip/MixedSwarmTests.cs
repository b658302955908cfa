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
        (_next, _old, _other) =
            (_swarm.Add(isNextVersion: true), _swarm.Add(isNextVersion: false), _swarm.Add(isNextVersion: true));
        _swarm.Publish(
            _next,
            TestRecords.Charter(TestRecords.Founder, ReplicationPolicy.Default with { Timings = TimingProfile.Drill }));
    }

    /// <summary>Creates records of kind 999 with various subjects, and node records with next-version fields.</summary>
    private List<Record> CreateLaterRecords(int count, int firstKey) =>
    [
        .. Enumerable.Range(firstKey, count).SelectMany(number => new[]
        {
            TestRecords.CreateSigned(
                new SimKey(7, number), (RecordKind)999, [(byte)number], LaterFrames.AddUnknownFields(new V1.Claim()),
                30_000, issuedMs: _swarm.Now.UnixMs),
            TestRecords.CreateSigned(new SimKey(7, number), RecordKind.Node, [],
                LaterFrames.AddUnknownFields(new V1.Node { Version = "2.0" }), 30_000, issuedMs: _swarm.Now.UnixMs),
        }),
    ];

    [Fact]
    public void NextVersionRecords_AreForwardedByCurrentVersion()
    {
        _swarm.Connect(_next, _old);
        _swarm.Connect(_other, _old);
        _swarm.Advance(1_000);
        var records = CreateLaterRecords(5, firstKey: 50);
        foreach (var record in records) _swarm.Publish(_next, record);
        _swarm.Advance(2_000);
        Assert.True(_old.HasAll(records), "the old node is missing next-version records");
        Assert.True(_other.HasAll(records), "the old node did not forward next-version records");
        AssertNoClosesOrViolations();
    }

    [Fact]
    public void Records_ThatOnlyOneSideHas_AreReconciledBetweenVersions()
    {
        var (first, second, third) =
            (CreateLaterRecords(60, 50), CreateLaterRecords(40, 120), CreateLaterRecords(20, 170));
        foreach (var record in first) _swarm.Publish(_next, record);
        foreach (var record in second) _swarm.Publish(_old, record);
        foreach (var record in third) _swarm.Publish(_other, record);
        _swarm.Connect(_next, _old);
        Assert.True(_old.HasAll(first) && _next.HasAll(second), "the new stream did not reconcile both sides");
        _swarm.Connect(_old, _other);
        _swarm.Advance(2_000);
        foreach (var node in new[] { _next, _old, _other })
            Assert.True(node.HasAll([.. first, .. second, .. third]), $"node {node.Number} is missing records");
        AssertNoClosesOrViolations();
    }

    [Fact]
    public void Streams_BetweenVersions_SurviveManyProbePeriods()
    {
        _swarm.Connect(_next, _old);
        _swarm.Connect(_old, _other);
        _swarm.Advance(4 * TimingProfile.Drill.ProbeMs * TimingProfile.Drill.ProbeMisses);
        Assert.Equal(2, _old.Core.Peers.Count(peer => peer is { Active: true, RttMs: >= 0 }));
        AssertNoClosesOrViolations();
    }

    private void AssertNoClosesOrViolations()
    {
        Assert.Empty(_swarm.Closed);
        foreach (var node in new[] { _next, _old, _other }) Assert.Empty(node.Core.Violations);
    }
}
