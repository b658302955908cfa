using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

public sealed class TimedAuditSchedulerTests
{
    private static readonly TimingProfile _timings = TimingProfile.Drill;
    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, 4);

    private readonly CoreOutbox _outbox = new();
    private readonly TimedAuditScheduler _state;
    private long _elapsedMs;

    public TimedAuditSchedulerTests() => _state = new TimedAuditScheduler(SwarmFixture.Id(1), _outbox, new byte[32]);

    private static ReplicaKey Copy(int holder, int slice) => new(SwarmFixture.Id(holder), _model.ModelId, slice);

    private static SwarmFixture ThreeNodes(CatalogueEntry? model = null) =>
        new SwarmFixture().WithCopies(3).Nodes(1, 3).With(model ?? _model)
        .Holds(1, 0, 1, 2).Holds(2, 0, 1, 2, 3).Holds(3, 0);

    private static Instant At(long ms) => SwarmFixture.Now.Plus(ms);

    /// <summary>Advances time in steps, ending every challenge with the given outcome.</summary>
    private List<ReplicaKey> Advance(SwarmView view, long ms, TimedAuditOutcome outcome = TimedAuditOutcome.InTime)
    {
        List<ReplicaKey> requests = [];
        for (var until = _elapsedMs + ms; _elapsedMs < until; _elapsedMs += 100)
        {
            _state.Update(view, At(_elapsedMs));
            foreach (var request in _outbox.Drain().OfType<CoreOutput.TimedAuditRequest>())
            {
                Assert.Equal(
                    (HashChallengeRangeSelector.MaxSpans, _timings.AuditTimeoutMs), (request.Spans, request.TimeoutMs));
                requests.Add(request.Copy);
                _state.OnChallengeEnded(new CoreInput.TimedAuditEnded(request.Copy, request.Nonce, outcome));
            }
        }
        return requests;
    }

    [Fact]
    public void Update_ChallengesEveryOtherHolderOfItsSlices_OncePerPeriod()
    {
        var requests = Advance(ThreeNodes().SeenBy(1), 3 * _timings.TimedChallengeMs);
        Assert.Equal([Copy(2, 0), Copy(2, 1), Copy(2, 2), Copy(3, 0)], requests.Distinct().Order());
        Assert.All(requests.GroupBy(copy => copy), copies => Assert.Equal(3, copies.Count()));
        Assert.Equal(3, _state.Tracker.Get(Copy(3, 0)).InTime);
    }

    [Fact]
    public void Update_WhileAChallengeIsOpen_SendsNoOther()
    {
        var view = ThreeNodes().SeenBy(1);
        List<CoreOutput.TimedAuditRequest> requests = [];
        for (var ms = 0L; ms < 2 * _timings.TimedChallengeMs; ms += 100)
        {
            _state.Update(view, At(ms));
            requests.AddRange(_outbox.Drain().OfType<CoreOutput.TimedAuditRequest>());
        }
        var request = Assert.Single(requests);
        Assert.False(
            _state.OnChallengeEnded(
                new CoreInput.TimedAuditEnded(request.Copy, new Nonce(1), TimedAuditOutcome.Different)));
        Assert.True(
            _state.OnChallengeEnded(
                new CoreInput.TimedAuditEnded(request.Copy, request.Nonce, TimedAuditOutcome.Different)));
        Assert.False(
            _state.OnChallengeEnded(
                new CoreInput.TimedAuditEnded(request.Copy, request.Nonce, TimedAuditOutcome.Different)));
        Assert.Equal(1, _state.Tracker.Get(request.Copy).Different);
    }

    [Fact]
    public void Update_SkipsOfflineUnavailableFailedAndSmallCopies()
    {
        Assert.Empty(
            Advance(
                ThreeNodes().Node(2, absentMs: 5_000).Node(3, absentMs: 1).SeenBy(1), 2 * _timings.TimedChallengeMs));
        var view = ThreeNodes().SeenBy(1);
        Assert.DoesNotContain(Copy(2, 1), Advance(
            view with { FailedAudits = view.FailedAudits.Add(Copy(2, 1), 1) }, 2 * _timings.TimedChallengeMs));
        Assert.Empty(
            Advance(
                ThreeNodes(SwarmFixture.Model(0, 4, sliceBytes: 31 << 20)).SeenBy(1), 2 * _timings.TimedChallengeMs));
        var away = new SwarmFixture().WithCopies(3).Nodes(1, 2).With(_model).Holds(1, 0, 1).HoldsAway(2, 1, 0, 1)
            .SeenBy(1);
        Assert.Empty(Advance(away, 2 * _timings.TimedChallengeMs));
    }

    [Fact]
    public void SlowAnswer_FromADiskThatSpinsUp_IsRepeatedAndNotCounted()
    {
        var view = new SwarmFixture().WithCopies(2).Nodes(1, 2).With(_model).Holds(1, 0).Holds(2, 0).SeenBy(1);
        for (var period = 1; period <= 2; period++)
        {
            while (Advance(view, 100, TimedAuditOutcome.Slow).Count == 0)
                Assert.InRange(_elapsedMs, 0, 3 * _timings.TimedChallengeMs);
            Assert.Equal([Copy(2, 0)], Advance(view, 100));
            Assert.Equal(new TimedAuditResults(period, 0, 0, 0, false), _state.Tracker.Get(Copy(2, 0)));
        }
    }

    [Fact]
    public void SlowAnswer_IsCountedAndFlaggedUntilOneIsInTime()
    {
        var view = ThreeNodes().SeenBy(1);
        Advance(view, _timings.TimedChallengeMs, TimedAuditOutcome.Slow);
        Assert.Equal(new TimedAuditResults(0, 1, 0, 0, true), _state.Tracker.Get(Copy(2, 0)));
        Advance(view, _timings.TimedChallengeMs);
        Assert.Equal(new TimedAuditResults(1, 1, 0, 0, false), _state.Tracker.Get(Copy(2, 0)));
        // Results are dropped once the peers no longer hold the copies.
        Advance(new SwarmFixture().WithCopies(3).Nodes(1, 3).With(_model).Holds(1, 0).SeenBy(1), _timings.PlanMs * 2);
        Assert.Empty(_state.Tracker.Copies);
    }

    [Fact]
    public void Update_AfterAClockJump_SkipsMissedChallenges()
    {
        var view = ThreeNodes().SeenBy(1);
        Advance(view, _timings.PlanMs);
        for (var day = -3; day <= 3; day++)
        {
            var now = new Instant(
                SwarmFixture.Now.MonotonicMs + _elapsedMs, SwarmFixture.Now.UnixMs + day * 86_400_000L);
            _state.Update(view, now);
            Assert.InRange(_outbox.Drain().OfType<CoreOutput.TimedAuditRequest>().Count(), 0, 1);
            _elapsedMs += _timings.PlanMs;
        }
    }
}
