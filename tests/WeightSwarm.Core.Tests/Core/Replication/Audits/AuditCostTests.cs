using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>Bounds the work and memory of an auditor whose only peer holds 2,000 models of ten slices.</summary>
public sealed class AuditCostTests(ITestOutputHelper output)
{
    private const int Models = 2_000, Slices = 10;

    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly SwarmView _view = CreateView();
    private static readonly Instant _round = new(
        SwarmFixture.NowMs, AuditTimeWindows.GetRoundStartMs(SwarmFixture.Id(2), SwarmFixture.Now.UnixMs, _timings));

    private readonly AuditRunner _runner = new(
        SwarmFixture.Id(1), new CoreOutbox(), new byte[32],
        new GossipRecordSet(TestRecords.Network, TestRecords.Alice));

    [Fact]
    public void Scan_AllocatesLittlePerSlice()
    {
        var view = _view;
        var bytes = CountAllocatedBytes(() => _runner.Scan(view, _round)) / (Models * Slices);
        output.WriteLine($"{bytes} bytes per pending turn");
        Assert.InRange(bytes, 1, 800);
    }

    [Fact]
    public void Backlog_BehindAnOpenChallenge_CostsNothingPerTick()
    {
        _runner.Scan(_view, _round);
        _runner.Update(_view, _round.Plus(3 * TestRecords.Hour));
        var bytes = CountAllocatedBytes(() =>
        {
            for (var second = 1; second <= 1_000; second++)
            {
                _runner.Scan(_view, _round.Plus(3 * TestRecords.Hour + second * 1_000));
                _runner.Update(_view, _round.Plus(3 * TestRecords.Hour + second * 1_000));
            }
        });
        Assert.InRange(bytes, 0, 1_000 * 100);
        Assert.Equal(1, _runner.Issued.Challenges);
        Assert.Equal(_round.MonotonicMs + _timings.AuditMs / 3, _runner.NextDueMs);
    }

    [Theory]
    [InlineData(AuditRunner.MaxHistories, AuditRunner.MaxHistories)]
    [InlineData(AuditRunner.MaxHistories + 1, 4)]
    public void OutdatedPasses_AreForgotten_OnlyIfThereAreMany(int histories, int kept)
    {
        var old = ReplicaAuditHistory.None with { PassedMs = _round.UnixMs - 3 * _timings.AuditMs };
        ReplicaAuditHistory[] needed =
        [
            old with { PassedMs = _round.UnixMs - _timings.AuditMs }, old with { FailedMs = old.PassedMs, Fails = 1 },
            old with { DeniedMs = old.PassedMs }, old with { RestartMs = old.PassedMs },
        ];
        _runner.Restore(Enumerable.Range(0, histories).Select(n => KeyValuePair.Create(
            new ReplicaKey(SwarmFixture.Id(3), default, n), n < needed.Length ? needed[n] : old)));
        _runner.Scan(_view, _round);
        Assert.Equal(kept, _runner.Tracker.Copies.Count);
        Assert.Equal(needed, _runner.Tracker.Copies.Values.Take(needed.Length));
    }

    private static SwarmView CreateView()
    {
        var swarm = new SwarmFixture().WithCopies(2, timings: _timings).Nodes(1, 2);
        for (var n = 0; n < Models; n++)
            swarm.With(SwarmFixture.Model(n, Slices)).Holding(2, [.. Enumerable.Range(0, Slices)], [], n);
        return swarm.SeenBy(1);
    }

    private static long CountAllocatedBytes(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
