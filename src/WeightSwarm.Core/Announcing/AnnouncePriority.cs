using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Announcing;

/// <summary>Orders the models of a node that cannot announce them all.</summary>
/// <param name="HasVanished">Whether its hub no longer has the model.</param>
/// <param name="IsRare">Whether one of this node's slices has no other copy, or fewer copies than its target.</param>
/// <param name="Rank">How many other members would announce all of this node's slices before this node does. Every
/// member computes the same order of holders, so they divide the models without a message.</param>
/// <param name="Copies">The fewest copies of one of this node's slices.</param>
/// <param name="AddedMs">When the model was catalogued, in Unix milliseconds.</param>
public readonly record struct AnnouncePriority(bool HasVanished, bool IsRare, int Rank, int Copies, long AddedMs)
{
    /// <summary>The key to sort by, lowest first.</summary>
    public (bool, bool, int, int, long) SortKey => (!HasVanished, !IsRare, Rank, Copies, -AddedMs);

    /// <summary>
    /// Rates a model. <paramref name="isAnnouncer"/> selects the members that are online, and that outsiders can reach.
    /// If this node is not one of them, they all come first.
    /// </summary>
    public static AnnouncePriority Compute(
        ModelView model, ReplicationPolicy policy, NodeId self, Predicate<NodeId> isAnnouncer)
    {
        var own = model.Holders.FirstOrDefault(holder => holder.Node == self)?.Verified;
        // A gateway, or a node that is still fetching, stands for the whole model.
        var slices = (own is { IsEmpty: false } ? own : SliceSet.All(model.Entry.Slices)).Slices.ToList();
        var ownScore = isAnnouncer(self) ? Score(self) : ulong.MaxValue;
        var ahead = model.Holders.Where(holder => isAnnouncer(holder.Node) && Score(holder.Node) < ownScore).ToList();
        var copies = CountCopies(model.Holders);
        return new AnnouncePriority(
            model.Origin.HasVanished, copies < Math.Max(2, model.GetTarget(policy)), CountCopies(ahead), copies,
            model.AddedMs);

        ulong Score(NodeId node) => SplitMix64.Absorb(SplitMix64.Absorb(0, model.Entry.ModelId), node.Hash);

        int CountCopies(IReadOnlyList<ModelSlicesOnNode> holders) =>
            slices.Select(slice => holders.Count(holder => holder.Verified.Contains(slice))).DefaultIfEmpty().Min();
    }
}
