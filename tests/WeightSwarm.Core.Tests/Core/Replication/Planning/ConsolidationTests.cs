using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// Keepers (the holders that should have the whole model) complete their copies within a budget, other holders trim,
/// and neither undoes the other.
/// </summary>
public sealed class ConsolidationTests(ITestOutputHelper output)
{
    private const int Slices = 10;
    private const long GiB = 1L << 30, Hour = 3_600_000;

    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, Slices, GiB);

    private static int[] Range(int first, int end) => [.. Enumerable.Range(first, end - first)];

    /// <summary>Two copies: node 1 has a whole one, and nodes 2 and 3 share the other.</summary>
    private static SwarmFixture CreateSplit(int heldByTwo = 6) =>
        new SwarmFixture().WithCopies(2, timings: TimingProfile.Real).With(_model).Nodes(1, 4)
            .Holds(1, Range(0, Slices)).Holds(2, Range(0, heldByTwo)).Holds(3, Range(6, Slices));

    private static LocalPlannerInput GetSituation(SwarmView view, long freeBytes = 100 * GiB) =>
        SwarmFixture.CreateSituation(
            freeBytes, held: view.Models[0].Holders.FirstOrDefault(h => h.Node == view.Self)?.Verified);

    private static List<int> Take(ReplicationPlanner planner, SwarmView view, LocalPlannerInput own, long atMs) =>
        [.. planner.Plan(view, own, SwarmFixture.Now.Plus(atMs)).Steps
            .Where(step => step.Action == ReplicationPlanAction.Take).Select(step => step.Slice)];

    private static List<int> TakeAfterAnHour(SwarmView view, LocalPlannerInput own)
    {
        var planner = new ReplicationPlanner();
        Assert.Empty(Take(planner, view, own, 0));
        return Take(planner, view, own, Hour);
    }

    private static List<int> FindSurplus(SwarmView view, bool needsSpace = true)
    {
        var reader = new PeerReplicaFinder(view, view.Self, SwarmFixture.Now) { NeedsSpace = needsSpace };
        return [.. GetSituation(view).Held.Values.SelectMany(held => held.Slices)
            .Where(slice => reader.IsSurplus(_model.ModelId, slice))];
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    public void OnlyTheLargerPartialHolder_CompletesItsCopy(int node, bool completes)
    {
        var view = CreateSplit().SeenBy(node);

        Assert.Equal(completes ? [6] : [], TakeAfterAnHour(view, GetSituation(view)));
    }

    [Fact]
    public void Keeper_FetchesOneGibibyteAnHour_AndDoesNotCancelIt()
    {
        var (planner, view) = (new ReplicationPlanner(), CreateSplit().SeenBy(2));
        var first = planner.Plan(view, GetSituation(view), SwarmFixture.Now);
        Assert.Equal(SwarmFixture.NowMs + Hour, ReplicationPlanExpiry.GetValidUntilMs(view, first, SwarmFixture.Now));
        Assert.Equal([6], Take(planner, view, GetSituation(view), Hour));

        var fetching = SwarmFixture.CreateSituation(fetching: SliceSet.Create([6]), held: SliceSet.All(6));
        Assert.Equal(ReplicationPlanAction.Fetch,
            planner.Plan(view, fetching, SwarmFixture.Now.Plus(Hour + 1)).Steps.Single(s => s.Slice == 6).Action);

        view = CreateSplit(heldByTwo: 7).SeenBy(2);
        Assert.Empty(Take(planner, view, GetSituation(view), 2 * Hour - 1));
        Assert.Equal([7], Take(planner, view, GetSituation(view), 2 * Hour));
    }

    [Fact]
    public void Keeper_WithoutSpaceOrDuringAnOutageOrPause_FetchesNothing()
    {
        var view = CreateSplit().SeenBy(2);

        Assert.Empty(TakeAfterAnHour(view, GetSituation(view, 3 * GiB)));
        Assert.Empty(TakeAfterAnHour(view, GetSituation(view) with { CircuitBreakerOpen = true }));
        Assert.Empty(TakeAfterAnHour(view, GetSituation(view) with { IsPaused = true }));
    }

    [Fact]
    public void PartialCopy_IsSurplusOnceTheKeepersHaveItsSlices_IfItsSpaceIsNeeded()
    {
        var swarm = CreateSplit(heldByTwo: 8);

        Assert.Equal([6, 7], FindSurplus(swarm.SeenBy(3)));
        Assert.Empty(FindSurplus(swarm.SeenBy(3), needsSpace: false));
        Assert.Empty(FindSurplus(swarm.SeenBy(1)).Concat(FindSurplus(swarm.SeenBy(2))));
    }

    [Fact]
    public void PartialCopy_IsNotSurplus_IfOnlyACuratorLoweredTheTarget()
    {
        var view = CreateSplit(heldByTwo: Slices).WithCopies(5).SeenBy(3);
        var lowered = view.Models[0] with { Entry = _model with { Copies = 2 } };

        Assert.NotEmpty(FindSurplus(view with { Models = [lowered] }));
        Assert.Empty(FindSurplus(view with { Models = [lowered with { IsFounderEntry = false }] }));
    }

    [Fact]
    public void SurplusOfWholeCopies_IsTrimmedByOneHolder()
    {
        var swarm = new SwarmFixture().WithCopies(2).With(_model).Nodes(1, 5);
        for (var node = 1; node <= 5; node++) swarm.Holds(node, Range(0, Slices));

        Assert.Equal([0, 0, 0, 0, Slices], Range(1, 6).Select(node => FindSurplus(swarm.SeenBy(node)).Count).Order());
    }

    /// <summary>
    /// Nodes act in random order on random placements. Older daemons never complete a copy, and trim any slice that has
    /// enough other holders.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void RandomPlacements_Settle_WithoutFetchingAReleasedSlice(int olderDaemons)
    {
        const int Nodes = 8, Copies = 3;
        for (ulong seed = 1; seed <= 40; seed++)
        {
            output.WriteLine($"seed {seed}");
            var random = new SplitMix64(seed);
            var held = Range(0, Nodes).Select(_ => new SortedSet<int>()).ToArray();
            for (var slice = 0; slice < Slices; slice++)
                foreach (var node in Range(0, Nodes).OrderBy(_ => random.Next()).Take(Copies + slice % 2))
                    held[node].Add(slice);
            var quota = held.Select(slices => slices.Count + random.NextBelow(Slices)).ToArray();
            var released = new HashSet<(int Node, int Slice)>();
            while (Range(0, Nodes).OrderBy(_ => random.Next()).Any(Act))
                Assert.All(Range(0, Slices), slice => Assert.True(held.Count(h => h.Contains(slice)) >= Copies));

            bool Act(int node)
            {
                var swarm = new SwarmFixture().WithCopies(Copies, timings: TimingProfile.Real).With(_model);
                for (var other = 0; other < Nodes; other++)
                    swarm.Node(
                        other, free: AdvertisedDiskSizeRounder.Quantise((quota[other] - held[other].Count) * GiB))
                        .Holds(other, [.. held[other]]);
                var view = swarm.SeenBy(node);
                var surplus = node >= olderDaemons ? FindSurplus(view) : [.. held[node].Where(
                    slice => held.Count(h => h.Contains(slice)) > Copies + ReleaseProcedure.TrimMargin)];
                if (surplus.Count > 0) return held[node].Remove(surplus[0]) && released.Add((node, surplus[0]));
                var own = GetSituation(view, (quota[node] - held[node].Count) * GiB);
                if (node < olderDaemons || TakeAfterAnHour(view, own) is not [var taken]) return false;
                Assert.DoesNotContain((node, taken), released);
                return held[node].Add(taken);
            }
        }
    }
}
