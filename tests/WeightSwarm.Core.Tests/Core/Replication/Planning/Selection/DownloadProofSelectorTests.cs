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
public sealed class DownloadProofSelectorTests
{
    private const int Claimant = 2, Last = 12;
    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, slices: 1);
    private static readonly long _ttl = TimingProfile.Drill.LastCopy.ClaimTtlMs;

    private static SwarmFixture Claimed(long agoMs, int copies = 2) =>
        new SwarmFixture().WithCopies(copies).With(_model)
        .Nodes(1, Last).Holds(1, 0).Claims(Claimant, 0, score: 1, quietMs: agoMs);

    private static ReplicationPlan ComputePlan(SwarmView view, LocalPlannerInput? own = null) =>
        new ReplicationPlanner().Plan(view, own ?? SwarmFixture.CreateSituation(), SwarmFixture.Now);

    private static List<int> GetChallengers(SwarmFixture swarm) => [.. Enumerable.Range(1, Last)
        .Where(node => !ComputePlan(swarm.SeenBy(node), CreateSituation(node)).ClaimChecks.IsEmpty)];

    private static LocalPlannerInput CreateSituation(int node) => SwarmFixture.CreateSituation() with
    {
        Held = node == 1 ? SwarmFixture.CreateSituation().Held.Add(_model.ModelId, SliceSet.Create([0]))
            : SwarmFixture.CreateSituation().Held,
        Fetching = node == Claimant
            ? SwarmFixture.CreateSituation().Fetching.Add(_model.ModelId, SliceSet.Create([0]))
            : SwarmFixture.CreateSituation().Fetching,
    };

    [Fact]
    public void Challengers_AreTheFirstThreeCandidates()
    {
        var challengers = GetChallengers(Claimed(_ttl / 2));
        Assert.Equal(DownloadProofSelector.Challengers, challengers.Count);
        Assert.DoesNotContain(1, challengers);
        Assert.DoesNotContain(Claimant, challengers);
        // The same three nodes rank first without the claim.
        var without = new SwarmFixture().WithCopies(2).With(_model).Nodes(1, Last).Holds(1, 0)
            .Nodes(Claimant, Claimant, free: 0);
        var order = Enumerable.Range(3, Last - 2)
            .OrderBy(node => ComputePlan(without.SeenBy(node)).Steps.Single().DueInMs);
        Assert.Equal(order.Take(3).Order(), challengers);
    }

    [Fact]
    public void ClaimCheck_NamesTheClaimAndItsTimeout()
    {
        var swarm = Claimed(_ttl / 2);
        var check = Assert.Single(ComputePlan(swarm.SeenBy(GetChallengers(swarm)[0])).ClaimChecks);
        Assert.Equal(
            new PeerDownloadToVerify(new ReplicaKey(SwarmFixture.Id(Claimant), _model.ModelId, 0), _ttl), check);
    }

    [Fact]
    public void Claim_BeforeHalfItsTimeout_IsNotChecked() => Assert.Empty(GetChallengers(Claimed(_ttl / 2 - 1)));

    [Fact]
    public void Claim_WhileMoreCopiesAreNeededAnyway_IsNotChecked() =>
        Assert.Empty(GetChallengers(Claimed(_ttl / 2, copies: 4)));

    [Fact]
    public void NodeThatCannotFetch_ChecksNoClaims()
    {
        var swarm = Claimed(_ttl / 2);
        var view = swarm.SeenBy(GetChallengers(swarm)[0]);
        Assert.NotEmpty(ComputePlan(view).ClaimChecks);
        foreach (var own in (LocalPlannerInput[])[
            SwarmFixture.CreateSituation() with { FreeBytes = 1 },
            SwarmFixture.CreateSituation() with { Draining = true },
            SwarmFixture.CreateSituation() with { InStartupQuiet = true },
            SwarmFixture.CreateSituation() with { Health = LocalNodeHealthScore.DegradedScore },
            SwarmFixture.CreateSituation() with { IsCloned = true }])
            Assert.Empty(ComputePlan(view, own).ClaimChecks);
    }

    [Fact]
    public void SuspectClaim_IsCheckedRegardlessOfRank()
    {
        var swarm = Claimed(_ttl / 2);
        var last = Enumerable.Range(3, Last - 2).Except(GetChallengers(swarm)).First();
        var view = swarm.SeenBy(last);
        Assert.Empty(ComputePlan(view).ClaimChecks);
        Assert.Single(ComputePlan(WithClaims(view, claim => claim with { IsSuspect = true })).ClaimChecks);
    }

    [Fact]
    public void DisprovedClaim_IsNeitherCountedNorWaitedFor()
    {
        var swarm = Claimed(1);
        var view = swarm.SeenBy(GetChallengers(Claimed(_ttl / 2))[0]);
        Assert.Empty(ComputePlan(view).Steps);
        var step = Assert.Single(ComputePlan(WithClaims(view, claim => claim with { IsDisproved = true })).Steps);
        Assert.Contains(step.Action, (ReplicationPlanAction[])[ReplicationPlanAction.Wait, ReplicationPlanAction.Take]);
        var why = new SliceReplicaCounter(view, SwarmFixture.Now).Explain(
            WithClaims(view, claim => claim with { IsDisproved = true }).Models[0], 0);
        Assert.Contains(why.Copies, copy => copy.Node == SwarmFixture.Id(Claimant) &&
            copy.Reason.Contains("the node could not prove that progress", StringComparison.Ordinal));
    }

    private static SwarmView WithClaims(SwarmView view, Func<FetchClaim, FetchClaim> change) =>
        view with { Models = [.. view.Models.Select(m => m with { Claims = [.. m.Claims.Select(change)] })] };
}
