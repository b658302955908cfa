using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

/// <summary>Counts the copies of paused, silent and unchecked holders, with the default timers.</summary>
public sealed class AwayCopyTests
{
    private const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour;
    private const int Viewer = 9;

    private static readonly TimingProfile _timings = TimingProfile.Real;

    private static Instant Now => SwarmFixture.Now;

    public enum Cause { Offline, Paused, Silent }

    [Fact]
    public void AnyCauseOfAbsence_GivesTheSameCountsAndTheSameBreaker()
    {
        for (var seed = 1UL; seed <= 300; seed++)
        {
            var random = new SplitMix64(seed);
            var (offline, mixed) = (CreateView(holders: 7), CreateView(holders: 7));
            for (var node = 1; node <= 7; node++)
            {
                if (random.NextBelow(3) == 0) continue;
                var awayMs = 1 + random.NextBelow(new[] { Hour, 2 * Day, 5 * Day, 40 * Day }[random.NextBelow(4)]);
                var usualMs = random.NextBelow(2) * random.NextBelow(_timings.GraceMs);
                offline = MakeAway(offline, node, Cause.Offline, awayMs, usualMs);
                mixed = MakeAway(mixed, node, (Cause)random.NextBelow(3), awayMs, usualMs);
            }

            Assert.True(
                Summarise(offline) == Summarise(mixed), $"seed {seed}: {Summarise(offline)}, {Summarise(mixed)}");
        }

        static (int, int, int, int, RepairUrgency, int, int) Summarise(SwarmView view)
        {
            var count = SwarmFixture.CountReplicas(view, 0);
            return (count.Durable, count.Recent, count.Online, count.Need, count.Urgency, Rate(view).Expected,
                OutageCircuitBreaker.CountRecentlySeen(view, Now));
        }
    }

    [Theory]
    [InlineData(Cause.Paused, Minute, 5, "counted: paused for 60 s, less than 72 h")]
    [InlineData(Cause.Paused, 20 * Day, 0, "not counted: paused for 20 d, over the 72 h limit")]
    [InlineData(Cause.Paused, 90 * Day, 0, "not counted: paused for 90 d, over the 72 h limit")]
    [InlineData(Cause.Silent, 90 * Day, 0,
        "not counted: unchecked, because the node has answered no audit for 90 d, over the 72 h limit")]
    public void ModelWithOnlySuchCopies_IsUnreachable_NeverLost(Cause cause, long awayMs, int counted, string reason)
    {
        var view = CreateView(holders: 5);
        for (var node = 1; node <= 5; node++) view = MakeAway(view, node, cause, awayMs);

        var health = Rate(view);

        Assert.Equal((ModelLossRisk.Unreachable, counted, 0), (health.Risk, health.Counted, health.Online));
        var condition = cause == Cause.Paused ? HolderCondition.Paused : HolderCondition.Unchecked;
        Assert.Equal(Enumerable.Repeat(condition, 5), health.Conditions.Select(holder => holder.Condition));
        Assert.All(SwarmFixture.ExplainReplicas(view, 0).Copies, copy => Assert.StartsWith(reason, copy.Reason));
    }

    [Fact]
    public void PausedHolder_ThatThenStaysOffline_IsLost()
    {
        var view = MakeAway(MakeAway(CreateView(holders: 1), 1, Cause.Paused, 9 * Day), 1, Cause.Offline, 4 * Day);

        Assert.Equal(ModelLossRisk.Lost, Rate(view).Risk);
    }

    [Fact]
    public void PauseDatedInTheFuture_DoesNotKeepACopyCounted() =>
        Assert.Equal(4, Rate(MakeAway(CreateView(holders: 5), 1, Cause.Paused, -30 * Day)).Counted);

    [Theory]
    [InlineData(2 * Hour, 15 * Hour, null)]
    [InlineData(2 * Hour, 0, AlertState.Deferred)]
    [InlineData(17 * Hour, 0, AlertState.Due)]
    public void PauseOfTheOnlyHolders_AlertsLikeAnAbsence(long awayMs, long usualMs, AlertState? state)
    {
        var view = MakeAway(CreateView(holders: 2, copies: 2), 1, Cause.Paused, awayMs, usualMs);
        view = MakeAway(view, 2, Cause.Paused, awayMs, usualMs);

        var atRisk = new AlertEvaluator(PeerReachability.FromView(view, Now)).FindModelsAtRisk();

        Assert.Equal(state, atRisk.SingleOrDefault()?.State);
    }

    [Theory]
    [InlineData(Minute, false, 5)]
    [InlineData(Minute, true, 0)]
    [InlineData(6 * Minute, false, 0)]
    public void UncheckedCopies_AreWorthClaims_WhileTheirAuditMayStillPass(long ageMs, bool isSilent, int claims)
    {
        var view = CreateView(holders: 5);
        for (var node = 1; isSilent && node <= 5; node++) view = MakeAway(view, node, Cause.Silent, Minute);
        var model = view.Models[0];
        var holders = model.Holders.Select(holder => holder with { UncheckedSinceMs = Now.MonotonicMs - ageMs });
        view = view with { Models = [model with { Holders = [.. holders] }] };

        var count = SwarmFixture.CountReplicas(view, 0);

        Assert.Equal((0, claims, 5 - claims, false), (count.Durable, count.Claims, count.Need, count.IsLost));
        Assert.Equal(0, view.CountOtherCopies(view.Models[0], 0, ReplicaAvailability.Readable));
    }

    private static ModelHealth Rate(SwarmView view) => ModelHealthReport.FromView(view, Now).Models[0];

    private static SwarmView CreateView(int holders, int copies = 5)
    {
        var swarm = new SwarmFixture().WithCopies(copies, timings: _timings).With(SwarmFixture.Model(0, 1))
            .Nodes(1, Viewer);
        for (var node = 1; node <= holders; node++) swarm.Holds(node, 0);
        return swarm.SeenBy(Viewer);
    }

    private static SwarmView MakeAway(SwarmView view, int number, Cause cause, long awayMs, long usualMs = 0)
    {
        var sinceMs = Now.UnixMs - awayMs;
        return view.WithNode(number, node => cause switch
        {
            Cause.Offline => node with { AbsentSinceMs = Now.MonotonicMs - awayMs },
            Cause.Paused => node with { PausedSinceMs = sinceMs },
            _ => node with { Silence = new AuditSilence(sinceMs, sinceMs, sinceMs + _timings.GraceMs) },
        } with
        { UsualAbsenceMs = usualMs });
    }
}
