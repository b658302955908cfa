using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks the nodes that could fetch one model's slices. Losing any slice loses the model, so the order favours keeping
/// a model's slices together. Nodes already fetching the model rank first, then those with space to complete it. Ties
/// go to the node that stores more of the model, then by rendezvous score. Valid for one planner pass.
/// </summary>
internal sealed class PlacementOrder(PlannerNodeTable nodes, CatalogueEntry model)
{
    private const int TierShift = 61, SlicesShift = 48, MaxSlices = (1 << (TierShift - SlicesShift)) - 1;

    private readonly long _modelBytes = ModelFetchProgress.GetBytes(model, Enumerable.Range(0, model.Slices));

    private enum NodePreferenceTier : ulong { Working, CanFinish, FitsWhole, HoldsSome, Other }

    /// <summary>The hash from which all nodes' rendezvous scores for this model are derived.</summary>
    public ulong Digest { get; } = ComputeDigest(nodes.View.EpochSalt, model);

    /// <summary>How much of the model each node stores or is fetching, by node index.</summary>
    public SortedList<int, ModelFetchProgress> Progress { get; } =
        nodes.View.Find(model.ModelId) is { } seen ? ModelFetchProgress.Collect(nodes, seen) : [];

    /// <summary>
    /// Returns the hash from which nodes' scores for a whole model are derived. It uses the first slice group, so that
    /// for a small model it agrees with daemon versions that rank each group separately.
    /// </summary>
    public static ulong ComputeDigest(Hash256 salt, CatalogueEntry model) =>
        RendezvousHashing.ComputeOrderDigest(salt, RendezvousHashing.GetGroupKey(model, 0));

    /// <summary>Whether the node with this sort key is fetching the model or has space for all of it.</summary>
    public static bool IsFitting(ulong key) => (NodePreferenceTier)(key >> TierShift) <= NodePreferenceTier.FitsWhole;

    /// <summary>Whether a node has recently made progress in fetching the model.</summary>
    public bool IsWorking(int node) =>
        Progress.TryGetValue(node, out var progress) && progress.IdleMs <= nodes.Timings.U2.ClaimTtlMs;

    /// <summary>Whether the rest of the model fits into a node's published free space.</summary>
    public bool CanFinish(int node) => nodes.FreeBytes[node] >= _modelBytes - Progress.GetValueOrDefault(node).Bytes;

    /// <summary>Returns the sort key of the node with this index; lower is better.</summary>
    public ulong GetKey(int node) => GetKey(node, IsWorking(node));

    /// <summary>
    /// Like <see cref="GetKey(int)"/>, for when space is scarce and all nodes must agree on the order. Nodes learn of
    /// fetches at different times, so a running fetch counts only if the whole model may fit on the node.
    /// </summary>
    public ulong GetAllocationKey(int node) => GetKey(
        node, IsWorking(node) && ModelFetchProgress.MayFit(_modelBytes - Progress[node].Bytes, nodes.FreeBytes[node]));

    private ulong GetKey(int node, bool isWorking)
    {
        var score = RendezvousHashing.ComputeScore(Digest, nodes.Digests[node], nodes.Weights[node]);
        var freeBytes = nodes.FreeBytes[node];
        if (!Progress.TryGetValue(node, out var progress)) return GetNewcomerKey(score, freeBytes);
        var tier = isWorking ? NodePreferenceTier.Working : CanFinish(node)
            ? NodePreferenceTier.CanFinish : NodePreferenceTier.HoldsSome;
        if (tier != NodePreferenceTier.Working && progress.Slices == 0) return GetNewcomerKey(score, freeBytes);
        // A score has 63 bits at most.
        return (ulong)tier << TierShift | (ulong)(MaxSlices - Math.Min(MaxSlices, progress.Slices)) << SlicesShift
            | score >> (63 - SlicesShift);
    }

    /// <summary>Computes <see cref="GetKey(int)"/> for a node that has no slice of the model yet.</summary>
    public ulong GetNewcomerKey(ulong score, long freeBytes) =>
        (ulong)(freeBytes >= _modelBytes
            ? NodePreferenceTier.FitsWhole : NodePreferenceTier.Other) << TierShift | score >> (63 - TierShift);
}
