using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>A model that this node cannot hand over, even once every node that can copy it has done so.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Copies">The fewest locations that would then keep one of its slices, counting new members too.</param>
/// <param name="ProbationEndMs">The monotonic time at which enough new members are trusted; null if there are too few
/// nodes even then.</param>
public sealed record ModelBlockingDrain(CatalogueEntry Entry, int Copies, long? ProbationEndMs)
{
    /// <summary>If the weights can be handed over, the commit that their other holders do not confirm.</summary>
    public ModelCommit? Commit { get; init; }

    /// <summary>The new members that store the model or would do so, and whose probation an approval ends.</summary>
    public ImmutableArray<NodeId> NewMembers { get; init; } = [];

    /// <summary>Whether the handover could finish if the owner agreed to leave one copy.</summary>
    public bool NeedsConsent => Copies > 0 && Commit is null;

    /// <summary>Lists the slices in this node's donated folders, which a drain hands over.</summary>
    public static IEnumerable<(Hash256 Model, int Slice)> ListDonated(SwarmView view) => view.Models.SelectMany(
        model => model.Holders.Where(own => own.Node == view.Self && !own.InPlace)
            .SelectMany(own => own.Verified.Slices).Select(slice => (model.Entry.ModelId, slice)));

    /// <summary>Lists the models that prevent this node from handing over some slices.</summary>
    /// <param name="view">The network.</param>
    /// <param name="slices">The slices.</param>
    /// <param name="mayLeaveOneCopy">The models that the owner agrees to leave with one copy.</param>
    /// <param name="now">The current time.</param>
    public static IReadOnlyList<ModelBlockingDrain> Find(
        SwarmView view, IReadOnlyList<(Hash256 Model, int Slice)> slices, ImmutableSortedSet<Hash256> mayLeaveOneCopy,
        Instant now)
    {
        if (slices.Count == 0) return [];
        var forecast = new HandoverForecast(view, slices, now, isOptimistic: true);
        var finder = new PeerReplicaFinder(forecast.View, view.Self, now);
        List<ModelBlockingDrain> obstacles = [];
        foreach (var group in slices.GroupBy(key => key.Model, key => key.Slice))
        {
            if (view.Find(group.Key) is not { } model) continue;
            var homesBySlice = group.Where(slice => slice < model.Entry.Slices)
                .Select(slice => ListHomes(group.Key, slice)).ToList();
            var floor = Math.Min(ReplicationPolicy.HandoverFloor, model.GetCataloguedTarget(view.Policy));
            if (FindShortage(model, homesBySlice, floor) is { } shortage
                && !(shortage.NeedsConsent && mayLeaveOneCopy.Contains(group.Key)))
                obstacles.Add(shortage);
            else if (FindStrandedCommit(view, model, homesBySlice) is { } commit)
                obstacles.Add(new(model.Entry, Copies: 0, ProbationEndMs: null) { Commit = commit });
        }
        return obstacles;

        List<PeerReplica> ListHomes(Hash256 model, int slice) =>
        [
            .. finder.Read(model, slice)!.Holders.Where(holder => holder.Counts),
            .. forecast.ListTakers(model, slice).Select(node => finder.Describe(node, counts: true)),
        ];
    }

    /// <summary>Returns the fewest replicas that other online nodes keep of any of the slices.</summary>
    public static int CountFewestOtherCopies(SwarmView view, IEnumerable<(Hash256 Model, int Slice)> slices) => slices
        .Select(key => view.Find(key.Model) is { } model && !view.GuardsCommit(model, key.Slice)
            ? view.CountOtherCopies(model, key.Slice, ReplicaAvailability.Staying) : 0)
        .DefaultIfEmpty().Min();

    private static ModelBlockingDrain? FindShortage(ModelView model, List<List<PeerReplica>> homesBySlice, int floor)
    {
        var blocked = homesBySlice.FindAll(homes => ReleaseProcedure.CountIndependent(homes, floor) < floor);
        if (blocked.Count == 0) return null;
        var ends = blocked.ConvertAll(homes => ReleaseProcedure.GetProbationEndMs(homes, floor, floor));
        var newHomes = blocked.SelectMany(homes => homes).Where(home => home.ProbationEndMs is not null);
        var copies = blocked.Min(homes => ReleaseProcedure.CountIndependent(homes, int.MaxValue));
        return new(model.Entry, copies, ends.Contains(null) ? null : ends.Max())
        {
            NewMembers = [.. newHomes.Select(home => home.Node).Distinct()],
        };
    }

    /// <summary>Finds a commit that no home of some slice has, or will report once it becomes a holder.</summary>
    private static ModelCommit? FindStrandedCommit(
        SwarmView view, ModelView model, List<List<PeerReplica>> homesBySlice)
    {
        var stranded = view.ListOwnCommits(model).FirstOrDefault(group => homesBySlice.Exists(
            homes => !homes.Exists(home => group.Confirmed.Contains(home.Node) || WillReport(home))));
        return stranded is null ? null : new ModelCommit(model.Entry, stranded.Newest);

        bool WillReport(PeerReplica home) => model.Holders.BinarySearch(home.Node) is null;
    }
}
