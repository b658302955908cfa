using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// The bytes of one model that a node stores, or is about to store, for other models. The node would hard-link them,
/// so they cost it no space. Valid for one planner pass.
/// </summary>
internal sealed class SharedFileHolder(CatalogueEntry model)
{
    private readonly long[] _bytes = new long[model.Slices];

    /// <summary>The node's combined progress on the other models that it is still fetching; null if none.</summary>
    public ModelFetchProgress? Work { get; private set; }

    public long TotalBytes { get; private set; }

    /// <summary>The bytes in slices that the node does not yet hold for this model.</summary>
    public long UnlinkedBytes { get; private set; }

    public long GetBytes(int slice) => _bytes[slice];

    /// <summary>Whether the node has enough of a slice to be the first choice for it.</summary>
    public bool Shares(int slice) => SharedFiles.IsSubstantial(_bytes[slice], model.GetSliceBytes(slice));

    /// <summary>Returns the nodes that have some of a model's files for other models, by node index.</summary>
    public static SortedList<int, SharedFileHolder> Collect(PlannerNodeTable nodes, CatalogueEntry model)
    {
        SortedList<int, SharedFileHolder> holders = [];
        if (!nodes.SharedFiles.HasRelatives(model)) return holders;
        foreach (var (other, ranges) in nodes.SharedFiles.ListRelatives(model))
        {
            var overlaps = SharedFileIndex.Split(model, other.Entry, ranges);
            var lacking = ListLackingSlices(nodes, other);
            foreach (var (node, progress) in ModelFetchProgress.Collect(nodes, other))
            {
                var holding = FindHolding(nodes, other, node);
                // An owner's own files are never linked.
                if (holding is { InPlace: true } || nodes.Nodes[node].BreaksClaims) continue;
                var kept = holding?.Verified.Except(holding.Releasing).Except(holding.Unavailable) ?? SliceSet.Empty;
                var coming = lacking.Except(holding?.Verified ?? SliceSet.Empty);
                var isWorking = !coming.IsEmpty && progress.IdleMs <= nodes.Timings.FewCopies.ClaimTtlMs;
                var holder = holders.GetValueOrDefault(node) ?? new SharedFileHolder(model);
                holder.Add(overlaps, isWorking ? kept.Union(coming) : kept);
                if (isWorking) holder.Work = progress.Combine(holder.Work);
                if (holder.TotalBytes > 0) holders[node] = holder;
            }
        }
        foreach (var (node, holder) in holders)
        {
            var held = FindHolding(nodes, nodes.View.Find(model.ModelId), node)?.Verified ?? SliceSet.Empty;
            holder.UnlinkedBytes = holder._bytes.Where((_, slice) => !held.Contains(slice)).Sum();
        }
        return holders;
    }

    private static ModelSlicesOnNode? FindHolding(PlannerNodeTable nodes, ModelView? model, int node) =>
        model?.Holders.FirstOrDefault(holder => holder.Node == nodes.Ids[node]);

    /// <summary>Estimates which slices the nodes that are fetching a model will go on to take.</summary>
    private static SliceSet ListLackingSlices(PlannerNodeTable nodes, ModelView model)
    {
        if (model.Claims.IsEmpty) return SliceSet.Empty;
        var staying = model.Holders
            .Where(holder => nodes.Find(holder.Node) is >= 0 and var node
                && nodes.Presences[node] <= NodeOnlineStatus.Online && !nodes.Nodes[node].Draining)
            .Select(holder => holder.Verified.Except(holder.Releasing).Except(holder.Unavailable)).ToList();
        var target = model.GetTarget(nodes.View.Policy);
        return SliceSet.Create(Enumerable.Range(0, model.Entry.Slices)
            .Where(slice => staying.Count(slices => slices.Contains(slice)) < target));
    }

    private void Add(List<SliceOverlap> overlaps, SliceSet otherSlices)
    {
        var bytes = new long[_bytes.Length];
        foreach (var overlap in overlaps)
            if (otherSlices.Contains(overlap.OtherSlice))
                bytes[overlap.Slice] += overlap.Bytes;
        // The other models mostly have the same files, so their bytes do not add up.
        for (var slice = 0; slice < bytes.Length; slice++) _bytes[slice] = Math.Max(_bytes[slice], bytes[slice]);
        TotalBytes = _bytes.Sum();
    }
}
