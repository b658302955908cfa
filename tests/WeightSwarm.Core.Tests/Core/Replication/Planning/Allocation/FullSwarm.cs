using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Tests.Core.Replication.Planning.Allocation;

/// <summary>
/// A network with the default target and timers, whose sizes are given in slices. Models are numbered in the order in
/// which they are added. Node 0 has no space, and has every model in its own folders.
/// </summary>
internal sealed class FullSwarm
{
    public const long Slice = 1L << 30;

    /// <param name="free">The free space of nodes 1 and up.</param>
    public FullSwarm(params int[] free)
    {
        var swarm = new SwarmFixture().WithCopies(5, timings: TimingProfile.Real).Node(0, free: 0);
        for (var node = 1; node <= free.Length; node++) swarm.Node(node, free: free[node - 1] * Slice);
        View = swarm.SeenBy(1);
        View = View with { Policy = View.Policy with { SliceBytes = Slice } };
    }

    public SwarmView View { get; private set; }

    public FullSwarm MakingRoom(bool rescues = true) =>
        Change(View with { Policy = View.Policy with { RebalancesWhenFull = true, RescuesSingleCopies = rescues } });

    /// <summary>Adds a model of which the <paramref name="holders"/> have whole copies too.</summary>
    public FullSwarm Model(int slices, params int[] holders)
    {
        var owner = new ModelSlicesOnNode(SwarmFixture.Id(0), SliceSet.All(slices), SliceSet.Empty, InPlace: true);
        var model = new ModelView(SwarmFixture.Model(View.Models.Length, slices, Slice), [owner], []);
        Change(View with { Models = View.Models.Add(model) });
        foreach (var node in holders) Part(node, 0, slices);
        return this;
    }

    /// <summary>Adds a model that only its origin has.</summary>
    public FullSwarm AtOrigin(int slices) => Model(slices).With(model => model with
    {
        Entry = model.Entry with { Origin = "https://hub.example/org/model" },
        Holders = [],
        AddedMs = SwarmFixture.Now.UnixMs + View.Models.Length,
    });

    /// <summary>Gives a node some slices of the latest model.</summary>
    public FullSwarm Part(int node, int first, int count, bool isPinned = false) => With(model => model with
    {
        Holders = [.. model.Holders.Append(new ModelSlicesOnNode(
            SwarmFixture.Id(node), SliceSet.Create(Enumerable.Range(first, count)), SliceSet.Empty, InPlace: false)
        {
            IsPinned = isPinned,
        }).OrderBy(holder => holder.Node)],
    });

    public FullSwarm Target(int copies) => With(model => model with { Entry = model.Entry with { Copies = copies } });

    public FullSwarm Origin(OriginStatus status) => status == OriginStatus.Unknown ? this : With(model => model with
    {
        Origin = OriginAvailabilityVerdict.FromReports(
            model.Entry.ModelId, [new(SwarmFixture.Id(0), new(status, "", 1, 1))], TimingProfile.Real),
    });

    /// <summary>Changes the latest model.</summary>
    public FullSwarm With(Func<ModelView, ModelView> change) =>
        Change(View with { Models = View.Models.SetItem(View.Models.Length - 1, change(View.Models[^1])) });

    public FullSwarm Node(int node, Func<NodeView, NodeView> change) => Change(View.WithNode(node, change));

    public SpaceAllocation Allocate() => SpaceAllocation.FromView(View, SwarmFixture.Now);

    /// <summary>Returns how many slices each model is allocated.</summary>
    public int[] CountAllocated() =>
        [.. Allocate().Models.Select(model => model.Runs.Sum(run => run.Count * run.Takers.Length))];

    /// <summary>Describes the releases that make room, such as "model 0: 4 on node 2, leaving 3".</summary>
    public string[] ListReleases() =>
    [
        .. from release in Allocate().Releases
           from parts in release.Spare.Parts.GroupBy(part => part.Node)
           select $"model {View.Models.IndexOf(release.Spare.Model.View)}: {parts.Sum(part => part.Run.Count)} on " +
               $"node {parts.Key}, leaving {release.Spare.CopiesToLeave}",
    ];

    /// <summary>Plans on node 1, which may be fetching slices of the first model.</summary>
    public ReplicationPlan Plan(ReplicationPlanner? planner = null, long afterMs = 0, SliceSet? fetching = null) =>
        (planner ?? new()).Plan(
            View, SwarmFixture.CreateSituation(View.Nodes[View.Self].FreeBytes, fetching),
            SwarmFixture.Now.Plus(afterMs));

    private FullSwarm Change(SwarmView view)
    {
        View = view;
        return this;
    }
}
