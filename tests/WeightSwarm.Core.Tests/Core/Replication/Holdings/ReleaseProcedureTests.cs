using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ReleaseProcedureTests
{
    private static readonly TimingProfile _timings = TimingProfile.Real;
    private static readonly Instant _start = new(1_000_000, 1_800_000_000_000);

    private readonly ReleaseProcedure _rule = new(SwarmFixture.Id(1), _timings, new SplitMix64(7));

    private static ReleaseAttempt Wanted(
        ReleaseReason reason = ReleaseReason.Drain, long dueMs = 0) =>
        new() { Model = default, Slice = 0, Reason = reason, DueMs = dueMs };

    private static ReleaseInput Facts(int holders, params ReleaseTicket[] intents) => new()
    {
        Target = 3,
        Holders =
            [.. Enumerable.Range(2, holders).Select(n => new PeerReplica(SwarmFixture.Id(n), [], Counts: true))],
        Intents = [.. intents.Select(t => new AnnouncedRelease(0, t))],
        Neighbours = 6,
    };

    private static ReleaseTicket Ticket(int node, long afterMs) =>
        new(_start.UnixMs + afterMs, SwarmFixture.Id(node));

    private ReleaseAttempt Announced(
        ReleaseInput facts, ReleaseReason reason = ReleaseReason.Drain)
    {
        var (release, action) = _rule.Advance(Wanted(reason), facts, _start);
        Assert.Equal(ReleaseAction.Announce, action);
        return release;
    }

    private ReleaseAttempt Collecting(
        ReleaseInput facts, ReleaseReason reason = ReleaseReason.Drain)
    {
        var (release, action) = _rule.Advance(Announced(facts, reason), facts, _start.Plus(_timings.ReleaseWaitMs));
        Assert.Equal(ReleaseAction.Challenge, action);
        return release;
    }

    private static ReleaseAttempt WithProofs(ReleaseAttempt release, params int[] nodes) =>
        nodes.Aggregate(release, (r, node) =>
        ReleaseProcedure.RecordProof(r, SwarmFixture.Id(node), StorageChallengeOutcome.Proven, ticketMs: 0));

    private ReleaseStep Decide(ReleaseAttempt release, ReleaseInput facts, long afterMs = 1) =>
        _rule.Advance(release, facts, _start.Plus(_timings.ReleaseWaitMs + afterMs));

    [Fact]
    public void Collecting_RequirementFallsToOne_StillNeedsTwoSamples()
    {
        var release = Collecting(Facts(3));
        var lowered = Facts(3) with { Target = 1 };

        Assert.Equal(ReleaseAction.None, Decide(WithProofs(release, 2), lowered).Action);
        Assert.Equal(ReleaseAction.Complete, Decide(WithProofs(release, 2, 3), lowered).Action);
    }

    [Fact]
    public void Waiting_TooFewCopiesElsewhere_Waits()
    {
        var (release, action) = _rule.Advance(Wanted(), Facts(2), _start);
        Assert.Equal((ReleaseAction.None, ReleasePhase.Waiting), (action, release.Phase));
        Assert.Equal("waiting for copies elsewhere: 2 of 3 seen", release.StatusText);
    }

    [Theory]
    [InlineData(ReleaseReason.Trim, 5)]
    [InlineData(ReleaseReason.Drain, 3)]
    [InlineData(ReleaseReason.Shrink, 3)]
    [InlineData(ReleaseReason.LowSpace, 3)]
    public void Waiting_EnoughCopiesElsewhere_Announces(ReleaseReason reason, int needed)
    {
        Assert.Equal(ReleaseAction.None, _rule.Advance(Wanted(reason), Facts(needed - 1), _start).Action);
        var release = Announced(Facts(needed), reason);
        Assert.Equal(new ReleaseTicket(_start.UnixMs, SwarmFixture.Id(1)), release.Ticket);
        Assert.Equal(_start.MonotonicMs + _timings.ReleaseWaitMs, release.DueMs);
    }

    [Fact]
    public void Waiting_BeforeItsTurn_Waits() => Assert.Equal(
        "waiting for this node's turn to delete",
        _rule.Advance(Wanted(dueMs: _start.MonotonicMs + 1), Facts(3), _start).Attempt.StatusText);

    [Fact]
    public void Waiting_CopiesThatAreBeingReleased_DoNotCount() => Assert.Equal(
        ReleaseAction.None, _rule.Advance(Wanted(), Facts(3, Ticket(2, 900)), _start).Action);

    [Fact]
    public void Waiting_OtherOwnReleasesInProgress_Waits() => Assert.Equal(
        ReleaseAction.None, _rule.Advance(Wanted(), Facts(3) with { MayAnnounce = false }, _start).Action);

    [Fact]
    public void Waiting_BlockedOrMonitorsUnreachable_Waits()
    {
        var (release, action) =
            _rule.Advance(Wanted(), Facts(3) with { BlockedReason = "the breaker is open" }, _start);
        Assert.Equal((ReleaseAction.None, "the breaker is open"), (action, release.StatusText));
        Assert.Equal(
            ReleaseAction.None,
            _rule.Advance(Wanted(), Facts(3) with { MonitorsUnreachable = true }, _start).Action);
    }

    [Fact]
    public void Waiting_NoLongerWanted_IsDropped() => Assert.Equal(
        ReleaseAction.Drop, _rule.Advance(Wanted(), Facts(3) with { Wanted = false }, _start).Action);

    [Fact]
    public void Announced_BeforeTheWaitIsOver_Waits()
    {
        var release = Announced(Facts(3));
        Assert.Equal(
            ReleaseAction.None,
            _rule.Advance(release, Facts(3), _start.Plus(_timings.ReleaseWaitMs - 1)).Action);
    }

    [Fact]
    public void Announced_WaitIsOver_ChallengesEveryCountedHolder()
    {
        var facts = Facts(5);
        facts = facts with { Holders = facts.Holders.SetItem(0, facts.Holders[0] with { Counts = false }) };
        Assert.Equal([3, 4, 5, 6], Collecting(facts).Challenged.Select(GetNodeNumber));
    }

    [Theory]
    [InlineData("forbidden")]
    [InlineData("monitors")]
    [InlineData("neighbours")]
    [InlineData("unwanted")]
    public void Announced_PreconditionLost_WithdrawsAndBacksOff(string scenario)
    {
        var release = Announced(Facts(3));
        var facts = scenario switch
        {
            "forbidden" => Facts(3) with { BlockedReason = "the breaker is open" },
            "monitors" => Facts(3) with { MonitorsUnreachable = true },
            "neighbours" => Facts(3) with { Neighbours = 2 },
            _ => Facts(3) with { Wanted = false },
        };
        var now = _start.Plus(1000);
        var (next, action) = _rule.Advance(release, facts, now);
        Assert.Equal((ReleaseAction.Withdraw, ReleasePhase.BackingOff), (action, next.Phase));
        Assert.InRange(next.DueMs - now.MonotonicMs, _timings.ReleaseBackoffMs, 2 * _timings.ReleaseBackoffMs - 1);
    }

    [Fact]
    public void Announced_OtherReleasesAreCollecting_ChallengesNobody() =>
        Assert.Equal(ReleaseAction.None, Decide(Announced(Facts(3)), Facts(3) with { MayChallenge = false }).Action);

    [Fact]
    public void Announced_ManyHolders_ChallengesOnlyTheMaximum() =>
        Assert.Equal(ReleaseProcedure.MaxChallenged, Collecting(Facts(70)).Challenged.Count);

    [Fact]
    public void Announced_IntentThatWasKnownAtTheAnnouncement_StaysExcluded()
    {
        var release = Announced(Facts(4, Ticket(2, -1)));
        Assert.Equal([3, 4, 5], Decide(release, Facts(4)).Attempt.Challenged.Select(GetNodeNumber));
    }

    [Fact]
    public void Announced_OnlyHolderOfACommitIsSlowAndBusy_WaitsForIt()
    {
        var slow = SwarmFixture.Id(5);
        var facts = Facts(4) with { SlowHolders = [slow], BusyHolders = [slow] };
        var commit = new CommitGroup([CommitFixture.Commit(1, 0)], IsMain: true, Confirmed: [slow], Unknown: []);

        Assert.Equal(ReleaseAction.Challenge, Decide(Announced(facts), facts).Action);
        Assert.Equal(ReleaseAction.None, Decide(Announced(facts), facts with { Commits = [commit] }).Action);
    }

    [Fact]
    public void Announced_HalfOfTheNeighboursRemain_Continues() => Assert.Equal(ReleaseAction.None,
        _rule.Advance(Announced(Facts(3)), Facts(3) with { Neighbours = 3 }, _start.Plus(1000)).Action);

    [Fact]
    public void Announced_MachineSlept_Withdraws()
    {
        // The monotonic clock stops while a machine sleeps; the wall clock does not.
        var woken = new Instant(_start.MonotonicMs + 60_000, _start.UnixMs + 12 * 3_600_000);
        Assert.Equal(ReleaseAction.Withdraw, _rule.Advance(Announced(Facts(3)), Facts(3), woken).Action);
        var setBack = new Instant(_start.MonotonicMs + 60_000, _start.UnixMs - 3_600_000);
        Assert.Equal(ReleaseAction.Withdraw, _rule.Advance(Announced(Facts(3)), Facts(3), setBack).Action);
    }

    [Fact]
    public void Announced_EveryOtherHolderHasASmallerTicket_WithdrawsWithoutChallenging()
    {
        var facts = Facts(3, Ticket(2, -1), Ticket(3, -2), Ticket(4, -3));
        var (release, action) = _rule.Advance(Announced(Facts(3)), facts, _start.Plus(_timings.ReleaseWaitMs));
        Assert.Equal(
            (ReleaseAction.Withdraw, "other nodes proved that they hold only 0 of the 3 copies needed"),
            (action, release.StatusText));
    }

    [Fact]
    public void Collecting_EnoughProven_CompletesWithoutWaitingForTheRest()
    {
        var facts = Facts(4);
        var release = WithProofs(Collecting(facts), 2, 3);
        Assert.Equal(ReleaseAction.None, Decide(release, facts).Action);
        Assert.Equal(ReleaseAction.Complete, Decide(WithProofs(release, 5), facts).Action);
    }

    [Theory]
    [InlineData(StorageChallengeOutcome.Failed)]
    [InlineData(StorageChallengeOutcome.NotHeld)]
    [InlineData(StorageChallengeOutcome.Unknown)]
    [InlineData(StorageChallengeOutcome.Offline)]
    public void Collecting_AnythingButProven_DoesNotCount(StorageChallengeOutcome outcome)
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3);
        release = ReleaseProcedure.RecordProof(release, SwarmFixture.Id(4), outcome, ticketMs: 0);
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, facts).Action);
    }

    [Fact]
    public void Collecting_TimedOut_Withdraws()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3);
        Assert.Equal(ReleaseAction.None, Decide(release, facts, _timings.ProofValidityMs - 1).Action);
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, facts, _timings.ProofValidityMs).Action);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Collecting_TimedOut_BacksOffUnlessAFullProofIsRunning(bool isRunning)
    {
        var facts = Facts(3) with { IsFullProofRunning = isRunning };
        var release = Decide(Collecting(facts), facts, _timings.ProofValidityMs).Attempt;
        Assert.Equal(isRunning, release.DueMs < _start.MonotonicMs + _timings.ReleaseBackoffMs);
    }

    [Fact]
    public void Collecting_NoLongerWanted_WithdrawsTheIntent() =>
        Assert.Equal(ReleaseAction.Withdraw, Decide(Collecting(Facts(3)), Facts(3) with { Wanted = false }).Action);

    [Fact]
    public void Collecting_HolderStopsCountingAfterItsProof_Withdraws()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3, 4);
        facts = facts with { Holders = facts.Holders.SetItem(0, facts.Holders[0] with { Counts = false }) };

        Assert.Equal(2, ReleaseProcedure.CountSeen(facts));
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, facts).Action);
    }

    [Fact]
    public void Collecting_ProofsExpired_Withdraws()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3, 4);
        Assert.Equal(ReleaseAction.Complete, Decide(release, facts, _timings.ProofValidityMs).Action);
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, facts, _timings.ProofValidityMs + 1).Action);
    }

    [Fact]
    public void Collecting_HolderWithSmallerTicketByGossip_IsExcludedThoughItProved()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3, 4);
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, Facts(3, Ticket(4, -1))).Action);
        Assert.Equal(ReleaseAction.Complete, Decide(release, Facts(3, Ticket(4, +1))).Action);
    }

    [Fact]
    public void Collecting_HolderWithSmallerTicketByItsAnswer_IsExcluded()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3);
        var smaller = ReleaseProcedure.RecordProof(
            release, SwarmFixture.Id(4), StorageChallengeOutcome.Proven, _start.UnixMs - 1);
        Assert.Equal(ReleaseAction.Withdraw, Decide(smaller, facts).Action);
        var larger = ReleaseProcedure.RecordProof(
            release, SwarmFixture.Id(4), StorageChallengeOutcome.Proven, _start.UnixMs + 1);
        Assert.Equal(ReleaseAction.Complete, Decide(larger, facts).Action);
    }

    [Fact]
    public void Collecting_SmallerTicketWithdrawnMeanwhile_StaysExcluded()
    {
        var seen = _rule.Advance(Announced(Facts(3)), Facts(3, Ticket(4, -1)), _start.Plus(1000)).Attempt;
        var asking = _rule.Advance(seen, Facts(3), _start.Plus(_timings.ReleaseWaitMs)).Attempt;
        Assert.DoesNotContain(SwarmFixture.Id(4), asking.Challenged);
        Assert.Equal(ReleaseAction.Withdraw, Decide(WithProofs(asking, 2, 3), Facts(3)).Action);
    }

    [Fact]
    public void Collecting_EqualTimes_AreOrderedByNode()
    {
        var facts = Facts(3);
        var release = WithProofs(Collecting(facts), 2, 3, 4);
        // This node has the smallest id, so the other node's ticket is larger.
        Assert.Equal(ReleaseAction.Complete, Decide(release, Facts(3, Ticket(4, 0))).Action);
        Assert.Equal(ReleaseAction.Withdraw, Decide(release, Facts(3, Ticket(0, 0), Ticket(4, -1))).Action);
    }

    [Fact]
    public void Collecting_TwoInOneDomain_CountOnce()
    {
        var facts = Facts(3);
        facts = facts with
        {
            Holders = [.. facts.Holders.Select((h, i) => h with { Domains = i < 2 ? ["site attic"] : ["site barn"] })],
        };
        var release = Collecting(Facts(3));
        Assert.Equal(ReleaseAction.Withdraw, Decide(WithProofs(release, 2, 3, 4), facts).Action);
    }

    [Fact]
    public void RecordProof_UnsolicitedOrRepeated_IsIgnored()
    {
        var release = Collecting(Facts(3));
        Assert.Same(release,
            ReleaseProcedure.RecordProof(release, SwarmFixture.Id(9), StorageChallengeOutcome.Proven, 0));
        var failed = ReleaseProcedure.RecordProof(
            release, SwarmFixture.Id(2), StorageChallengeOutcome.Failed, 0);
        Assert.Same(failed,
            ReleaseProcedure.RecordProof(failed, SwarmFixture.Id(2), StorageChallengeOutcome.Proven, 0));
        var announced = Announced(Facts(3));
        Assert.Same(
            announced, ReleaseProcedure.RecordProof(
                announced, SwarmFixture.Id(2), StorageChallengeOutcome.Proven, 0));
        var withdrawn = Decide(release, Facts(3), _timings.ProofValidityMs).Attempt;
        Assert.Same(withdrawn, WithProofs(withdrawn, 2));
    }

    [Fact]
    public void BackingOff_RetriesWithANewTicketAndNoOldProofs()
    {
        var withdrawn = Decide(WithProofs(Collecting(Facts(3)), 2, 3), Facts(3), _timings.ProofValidityMs).Attempt;
        var due = _start.Plus(withdrawn.DueMs - _start.MonotonicMs);
        Assert.Equal(new ReleaseStep(withdrawn, ReleaseAction.None), _rule.Advance(withdrawn, Facts(3), due.Plus(-1)));
        var (again, action) = _rule.Advance(withdrawn, Facts(3), due);
        Assert.Equal((ReleaseAction.Announce, due.UnixMs), (action, again.Ticket.IssuedMs));
        Assert.Empty(again.Proofs);
    }

    [Theory]
    [InlineData(ReleasePhase.Waiting)]
    [InlineData(ReleasePhase.Announced)]
    [InlineData(ReleasePhase.Collecting)]
    [InlineData(ReleasePhase.BackingOff)]
    public void DeadlinePassed_CompletesUnprovenInEveryPhase(ReleasePhase phase)
    {
        var facts = Facts(
            0) with
        { DeadlinePassed = true, BlockedReason = "the breaker is open", MonitorsUnreachable = true };
        Assert.Equal(
            ReleaseAction.CompleteUnproven,
            _rule.Advance(Wanted() with { Phase = phase }, facts, _start).Action);
        Assert.NotEqual(ReleaseAction.CompleteUnproven,
            _rule.Advance(Wanted() with { Phase = phase }, facts with { Wanted = false }, _start).Action);
    }

    private static int GetNodeNumber(WeightSwarm.Core.Common.Identity.NodeId id) =>
        Enumerable.Range(0, 100).First(n => SwarmFixture.Id(n) == id);
}
