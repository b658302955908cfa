using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>
/// Ranks the nodes that could fetch one model's slices. Losing any slice loses the model, so the order favours keeping
/// a model's slices together. Nodes that have a slice's files for another model rank first for that slice, then nodes
/// already fetching the model, then those with space to complete it. Ties go to the node that stores more of the model,
/// then by rendezvous score. Valid for one planner pass.
/// </summary>
internal sealed class PlacementOrder(PlannerNodeTable nodes, CatalogueEntry model)
{
    private const int TierShift = 61, SlicesShift = 48, MaxSlices = (1 << (TierShift - SlicesShift)) - 1;

    private readonly long _modelBytes = ModelFetchProgress.GetBytes(model, Enumerable.Range(0, model.Slices));
    private int _slice;
    private ulong? _ownDigest;

    private enum NodePreferenceTier : ulong { SharesWorking, Shares, Working, CanFinish, FitsWhole, HoldsSome, Other }

    /// <summary>The hash from which all nodes' rendezvous scores for this model are derived.</summary>
    public ulong Digest { get; } = ComputeDigest(nodes.View.EpochSalt, model);

    /// <summary>How much of the model each node stores or is fetching, by node index.</summary>
    public SortedList<int, ModelFetchProgress> Progress { get; } =
        nodes.View.Find(model.ModelId) is { } seen ? ModelFetchProgress.Collect(nodes, seen) : [];

    /// <summary>The nodes that have some of the model's files for other models, by node index.</summary>
    public SortedList<int, SharedFileHolder> Sharers { get; } = SharedFileHolder.Collect(nodes, model);

    /// <summary>Like <see cref="Progress"/>, including the fetches of models that share files with this one.</summary>
    public SortedList<int, ModelFetchProgress> Work => field ??= Sharers.Count == 0 ? Progress : CombineWork();

    /// <summary>Selects the slice that the keys are for, at first 0. Returns whether that changes any key.</summary>
    public bool SelectSlice(int slice)
    {
        var isChanged = false;
        for (var i = 0; i < Sharers.Count; i++)
            isChanged |= Sharers.Values[i].Shares(slice) != Sharers.Values[i].Shares(_slice);
        _slice = slice;
        return isChanged;
    }

    /// <summary>Whether a node has files of the selected slice for another model.</summary>
    public bool Shares(int node) => Sharers.TryGetValue(node, out var sharer) && sharer.Shares(_slice);

    /// <summary>Returns the bytes of the selected slice that would take no further space on a node.</summary>
    public long GetSharedBytes(int node) => Sharers.GetValueOrDefault(node)?.GetBytes(_slice) ?? 0;

    /// <summary>
    /// Returns the hash from which nodes' scores for a whole model are derived. It uses the first slice group, so that
    /// for a small model it agrees with daemon versions that rank each group separately. Models that share files have
    /// the same hash, so that they stay together when a new holder is chosen for all of them at once.
    /// </summary>
    public static ulong ComputeDigest(Hash256 salt, CatalogueEntry model) => RendezvousHashing.ComputeOrderDigest(
        salt, RendezvousHashing.ComputeGroupKey(model.SharedFiles?.Family ?? model.ModelId, group: 0));

    /// <summary>Whether the node with this sort key is fetching the model or has space for all of it.</summary>
    public static bool IsFitting(ulong key) => (NodePreferenceTier)(key >> TierShift) <= NodePreferenceTier.FitsWhole;

    /// <summary>Whether a node has recently made progress in fetching the model.</summary>
    public bool IsWorking(int node) =>
        Progress.TryGetValue(node, out var progress) && progress.IdleMs <= nodes.Timings.BelowTarget.ClaimTtlMs;

    /// <summary>Whether the rest of the model fits into a node's published free space.</summary>
    public bool CanFinish(int node) => nodes.FreeBytes[node] >= GetMissingBytes(node);

    /// <summary>Returns the sort key of the node with this index; lower is better.</summary>
    public ulong GetKey(int node) => GetKey(node, IsWorking(node));

    /// <summary>
    /// Like <see cref="GetKey(int)"/>, for when space is scarce and all nodes must agree on the order. Nodes learn of
    /// fetches at different times, so a running fetch counts only if the whole model may fit on the node.
    /// </summary>
    public ulong GetAllocationKey(int node) => GetKey(
        node, IsWorking(node) && ModelFetchProgress.MayFit(GetMissingBytes(node), nodes.FreeBytes[node]));

    /// <summary>
    /// Whether one node that is fetching the model may be giving way to another, whatever their keys. Daemons up to
    /// 7fb6795e ignore shared files, and two nodes must never both cancel, or wait for each other. Only a claim with
    /// the score 0 shows that its author is newer.
    /// </summary>
    public bool MayYield(int node, int to) => Sharers.Count > 0 && IsWorking(node) && IsWorking(to)
        && (-Progress[to].Slices, GetWorkerScore(to)).CompareTo((-Progress[node].Slices, GetWorkerScore(node))) < 0
        && !Progress[node].HasZeroScore;

    // All versions must agree on the order of workers, so it does not use the hash that revisions have in common.
    private ulong GetWorkerScore(int node)
    {
        _ownDigest ??= model.SharedFiles is null ? Digest
            : ComputeDigest(nodes.View.EpochSalt, model with { SharedFiles = null });
        return RendezvousHashing.ComputeScore(_ownDigest.Value, nodes.Digests[node], nodes.Weights[node]);
    }

    private long GetMissingBytes(int node) =>
        _modelBytes - Progress.GetValueOrDefault(node).Bytes - (Sharers.GetValueOrDefault(node)?.UnlinkedBytes ?? 0);

    private SortedList<int, ModelFetchProgress> CombineWork()
    {
        var all = new SortedList<int, ModelFetchProgress>(Progress);
        foreach (var (node, sharer) in Sharers)
            if (sharer.Work is { } work)
                all[node] = all.TryGetValue(node, out var own) ? work.Combine(own) : work;
        return all;
    }

    private ulong GetKey(int node, bool isWorking)
    {
        var score = isWorking ? GetWorkerScore(node)
            : RendezvousHashing.ComputeScore(Digest, nodes.Digests[node], nodes.Weights[node]);
        var slices = Progress.TryGetValue(node, out var progress) ? progress.Slices : 0;
        if (!Sharers.TryGetValue(node, out var sharer) && !isWorking && slices == 0)
            return GetNewcomerKey(score, nodes.FreeBytes[node]);
        var tier = isWorking ? NodePreferenceTier.Working : CanFinish(node)
            ? NodePreferenceTier.CanFinish : NodePreferenceTier.HoldsSome;
        if (sharer?.Shares(_slice) == true)
        {
            tier = isWorking ? NodePreferenceTier.SharesWorking : NodePreferenceTier.Shares;
            // A count of slices could not tell the holders of a small model's revisions apart.
            slices = (int)((Int128)sharer.TotalBytes * MaxSlices / _modelBytes);
        }
        else if (sharer is not null) slices += (int)((Int128)sharer.UnlinkedBytes * model.Slices / _modelBytes);
        // A score has 63 bits at most.
        return (ulong)tier << TierShift | (ulong)(MaxSlices - Math.Min(MaxSlices, slices)) << SlicesShift
            | score >> (63 - SlicesShift);
    }

    /// <summary>Computes <see cref="GetKey(int)"/> for a node that has no slice of the model yet.</summary>
    public ulong GetNewcomerKey(ulong score, long freeBytes) =>
        (ulong)(freeBytes >= _modelBytes
            ? NodePreferenceTier.FitsWhole : NodePreferenceTier.Other) << TierShift | score >> (63 - TierShift);
}
