using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>A model that this node cannot hand over, even once every node that can copy it has done so.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">The number of replicas that must remain elsewhere.</param>
/// <param name="ReachableTarget">The highest target with which the handover could finish; may be 0.</param>
/// <param name="ProbationEndMs">The monotonic time at which enough new members are trusted; null if there are too few
/// nodes even then.</param>
public sealed record ModelBlockingDrain(CatalogueEntry Entry, int Target, int ReachableTarget, long? ProbationEndMs)
{
    // Bounds the work for each slice in a large network.
    private const int MaxDonors = 128;

    /// <summary>If the weights can be handed over, the commit that their other holders do not confirm.</summary>
    public ModelCommit? Commit { get; init; }

    /// <summary>The new members that store the model or would do so, and whose probation an approval ends.</summary>
    public ImmutableArray<NodeId> NewMembers { get; init; } = [];

    /// <summary>Lists the slices in this node's donated folders, which a drain hands over.</summary>
    public static IEnumerable<(Hash256 Model, int Slice)> ListDonated(SwarmView view) => view.Models.SelectMany(
        model => model.Holders.Where(own => own.Node == view.Self && !own.InPlace)
            .SelectMany(own => own.Verified.Slices).Select(slice => (model.Entry.ModelId, slice)));

    /// <summary>
    /// Lists the models that prevent this node from handing over the given slices. It assumes that sleeping nodes
    /// return, and that each missing replica goes to the eligible node with the most free space.
    /// </summary>
    public static IReadOnlyList<ModelBlockingDrain> Find(
        SwarmView view, IEnumerable<(Hash256 Model, int Slice)> slices, Instant now)
    {
        view = PeerReplicaFinder.AssumeSleepersOnline(view, now);
        var (finder, paths) = (new PeerReplicaFinder(view, view.Self, now), new NodeConnectivity(view, [], []));
        var donors = view.Nodes.Values
            .Where(node => node is { AbsentSinceMs: null, Draining: false, AcceptsNothingNew: false })
            .Where(node => node.Id != view.Self).Select(node => new Donor(node, finder.Describe(node.Id, counts: true)))
            .OrderByDescending(donor => donor.FreeBytes).Take(MaxDonors).ToList();
        List<ModelBlockingDrain> obstacles = [];
        foreach (var group in slices.GroupBy(key => key.Model, key => key.Slice))
        {
            if (view.Find(group.Key) is not { } model) continue;
            var sources = model.Holders.Aggregate(ConnectivityFlags.None, (all, h) => all | paths.GetPaths(h.Node));
            var eligible = donors.FindAll(donor =>
                donor.Node.Declines.FindMatchingRule(model.Entry) is null && paths.CanConnect(donor.Node.Id, sources));
            var target = model.GetCataloguedTarget(view.Policy);
            var homesBySlice = group.Where(slice => slice < model.Entry.Slices)
                .Select(slice => FindHomes(
                    model, slice, finder.Read(group.Key, slice)! with { Target = target }, eligible)).ToList();
            var blocked = homesBySlice.FindAll(homes => ReleaseProcedure.CountIndependent(homes, target) < target);
            if (blocked.Count == 0 && FindStrandedCommit(view, model, homesBySlice) is { } commit)
                obstacles.Add(new(model.Entry, target, ReachableTarget: 0, ProbationEndMs: null) { Commit = commit });
            if (blocked.Count == 0) continue;
            var ends = blocked.ConvertAll(homes => ReleaseProcedure.GetProbationEndMs(homes, target, target));
            // How many new nodes count depends on the target, so each one has to be tried.
            var reachable = Enumerable.Range(0, target).Last(lower =>
                blocked.TrueForAll(homes => ReleaseProcedure.CountIndependent(homes, lower) >= lower));
            var newHomes = blocked.SelectMany(homes => homes).Where(home => home.ProbationEndMs is not null);
            obstacles.Add(new(model.Entry, target, reachable, ends.Contains(null) ? null : ends.Max())
            {
                NewMembers = [.. newHomes.Select(home => home.Node).Distinct()],
            });
        }
        return obstacles;
    }

    /// <summary>Returns the fewest replicas that other online nodes keep of any of the slices.</summary>
    public static int CountFewestOtherCopies(SwarmView view, IEnumerable<(Hash256 Model, int Slice)> slices) => slices
        .Select(key => view.Find(key.Model) is { } model && !view.GuardsCommit(model, key.Slice)
            ? view.CountOtherCopies(model, key.Slice, ReplicaAvailability.Staying) : 0)
        .DefaultIfEmpty().Min();

    /// <summary>Finds a commit that no home of some slice has, or will report once it becomes a holder.</summary>
    private static ModelCommit? FindStrandedCommit(
        SwarmView view, ModelView model, List<List<PeerReplica>> homesBySlice)
    {
        var stranded = view.ListOwnCommits(model).FirstOrDefault(group => homesBySlice.Exists(
            homes => !homes.Exists(home => group.Confirmed.Contains(home.Node) || WillReport(home))));
        return stranded is null ? null : new ModelCommit(model.Entry, stranded.Newest);

        bool WillReport(PeerReplica home) => model.Holders.BinarySearch(home.Node) is null;
    }

    /// <summary>Returns a slice's present and future replicas elsewhere. Charges the donors for the latter.</summary>
    private static List<PeerReplica> FindHomes(
        ModelView model, int slice, ReleaseInput input, List<Donor> donors)
    {
        var homes = input.Holders.Where(holder => holder.Counts).ToList();
        if (ReleaseProcedure.CountSeen(input) >= input.Target) return homes;
        var fetching = model.Claims.Where(claim => claim.Slice == slice).Select(claim => claim.Node).ToList();
        foreach (var donor in donors.OrderBy(d => (d.Replica.OnProbation, !fetching.Contains(d.Node.Id), -d.FreeBytes)))
        {
            // Like the planner, use a node on probation only while the target is not met at all.
            var basis = donor.Replica.OnProbation ? int.MaxValue : input.Target;
            var count = ReleaseProcedure.CountIndependent(homes, basis);
            if (count >= input.Target) break;
            var bytes = fetching.Contains(donor.Node.Id) ? 0 : model.Entry.GetSliceBytes(slice);
            if (donor.FreeBytes < bytes || model.IsStoredOn(donor.Node.Id, slice)
                || ReleaseProcedure.CountIndependent([.. homes, donor.Replica], basis) <= count) continue;
            donor.FreeBytes -= bytes;
            homes.Add(donor.Replica);
        }
        return homes;
    }

    private sealed record Donor(NodeView Node, PeerReplica Replica)
    {
        // The published figure is rounded down, which must not cause a false alarm.
        public long FreeBytes { get; set; } = AdvertisedDiskSizeRounder.GetUpperBound(Node.FreeBytes);
    }
}
