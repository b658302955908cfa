using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning.Selection;

/// <summary>
/// Which nodes challenge a claimant. Node 1 holds the slice, node 2 claims it, and the target is two copies. With drill
/// timings, a claim on a last copy times out after ten seconds.
/// </summary>
public sealed class ClaimCheckSelectorTests
{
    private const int Claimant = 2, Last = 12;
    private static readonly Entry _model = SwarmFixture.Model(0, slices: 1);
    private static readonly long _ttl = Timings.Drill.U0.ClaimTtlMs;

    private static SwarmFixture Claimed(long agoMs, int copies = 2) => new SwarmFixture().Wanting(copies).With(_model)
        .Nodes(1, Last).Holds(1, 0).Claims(Claimant, 0, score: 1, quietMs: agoMs);

    private static Plan PlanOf(SwarmView view, LocalSituation? own = null) =>
        new Planner().Plan(view, own ?? SwarmFixture.Own(), SwarmFixture.Now);

    private static List<int> Askers(SwarmFixture swarm) => [.. Enumerable.Range(1, Last)
        .Where(node => !PlanOf(swarm.SeenBy(node), SituationOf(node)).ClaimChecks.IsEmpty)];

    private static LocalSituation SituationOf(int node) => SwarmFixture.Own() with
    {
        Held = node == 1 ? SwarmFixture.Own().Held.Add(_model.ModelId, SliceSet.Create([0])) : SwarmFixture.Own().Held,
        Fetching = node == Claimant
            ? SwarmFixture.Own().Fetching.Add(_model.ModelId, SliceSet.Create([0])) : SwarmFixture.Own().Fetching,
    };

    [Fact]
    public void Doubts_AreThreeNodes_TheFirstWhoWouldAct()
    {
        var askers = Askers(Claimed(_ttl / 2));
        Assert.Equal(ClaimCheckSelector.Challengers, askers.Count);
        Assert.DoesNotContain(1, askers);
        Assert.DoesNotContain(Claimant, askers);
        // The same three nodes rank first without the claim.
        var without = new SwarmFixture().Wanting(2).With(_model).Nodes(1, Last).Holds(1, 0)
            .Nodes(Claimant, Claimant, free: 0);
        var order = Enumerable.Range(3, Last - 2).OrderBy(node => PlanOf(without.SeenBy(node)).Steps.Single().DueInMs);
        Assert.Equal(order.Take(3).Order(), askers);
    }

    [Fact]
    public void Doubt_NamesTheClaimAndItsTimeout()
    {
        var swarm = Claimed(_ttl / 2);
        var doubt = Assert.Single(PlanOf(swarm.SeenBy(Askers(swarm)[0])).ClaimChecks);
        Assert.Equal(new ClaimCheck(new CopyKey(SwarmFixture.Id(Claimant), _model.ModelId, 0), _ttl), doubt);
    }

    [Fact]
    public void Doubts_BeforeHalfTheTimeoutIsOver_AreNone() => Assert.Empty(Askers(Claimed(_ttl / 2 - 1)));

    [Fact]
    public void Doubts_WhileCopiesAreWantedAnyway_AreNone() => Assert.Empty(Askers(Claimed(_ttl / 2, copies: 4)));

    [Fact]
    public void Doubts_OfOneWhoCouldNotActOrDoubtsItself_AreNone()
    {
        var swarm = Claimed(_ttl / 2);
        var view = swarm.SeenBy(Askers(swarm)[0]);
        Assert.NotEmpty(PlanOf(view).ClaimChecks);
        foreach (var own in (LocalSituation[])[
            SwarmFixture.Own() with { FreeBytes = 1 }, SwarmFixture.Own() with { Draining = true },
            SwarmFixture.Own() with { InStartupQuiet = true },
            SwarmFixture.Own() with { Health = LocalHealth.DegradedScore },
            SwarmFixture.Own() with { IsCloned = true }])
            Assert.Empty(PlanOf(view, own).ClaimChecks);
    }

    [Fact]
    public void Claim_ThatIsDoubted_IsAskedOn_WhoeverStandsFirst()
    {
        var swarm = Claimed(_ttl / 2);
        var last = Enumerable.Range(3, Last - 2).Except(Askers(swarm)).First();
        var view = swarm.SeenBy(last);
        Assert.Empty(PlanOf(view).ClaimChecks);
        Assert.Single(PlanOf(With(view, claim => claim with { IsSuspect = true })).ClaimChecks);
    }

    [Fact]
    public void Claim_ThatWasDisproved_CountsForNothing_AndItsAuthorIsNotWaitedFor()
    {
        var swarm = Claimed(1);
        var view = swarm.SeenBy(Askers(Claimed(_ttl / 2))[0]);
        Assert.Empty(PlanOf(view).Steps);
        var step = Assert.Single(PlanOf(With(view, claim => claim with { IsDisproved = true })).Steps);
        Assert.Contains(step.Action, (PlanAction[])[PlanAction.Wait, PlanAction.Take]);
        var why = SliceCounter.Explain(
            With(view, claim => claim with { IsDisproved = true }).Models[0], 0, view, SwarmFixture.Now);
        Assert.Contains(why.Copies, copy => copy.Node == SwarmFixture.Id(Claimant) &&
            copy.Reason.Contains("the node failed to prove it", StringComparison.Ordinal));
    }

    private static SwarmView With(SwarmView view, Func<SliceClaim, SliceClaim> change) =>
        view with { Models = [.. view.Models.Select(m => m with { Claims = [.. m.Claims.Select(change)] })] };
}
