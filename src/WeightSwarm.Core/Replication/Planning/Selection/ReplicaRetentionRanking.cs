using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Ranks a model's holders, to decide which of them complete their copy and which delete surplus slices. With a target
/// of N, up to N "keepers" rank first, and only they fetch their missing slices. They must be in distinct failure
/// domains and have the whole model or space for it; nodes with more slices are preferred. A node deletes surplus
/// slices only if N others rank above it. Fetching raises a node's rank and deleting lowers it, so no node alternates
/// between the two.
/// </summary>
internal sealed class ReplicaRetentionRanking
{
    private readonly List<NodeId> _order = [];
    private readonly SortedSet<NodeId> _whole = [];
    private readonly int _keepers;

    private sealed record RankedNode(ModelSlicesOnNode Holding, NodeView Node, int Slices, ulong Score);

    public ReplicaRetentionRanking(SwarmView view, ModelView model, Instant now)
    {
        var target = model.GetTarget(view.Policy);
        var domains = new SortedSet<string>(StringComparer.Ordinal);
        List<RankedNode> others = [];
        var onProbation = 0;
        foreach (var holder in Sort(view, model, now))
        {
            if (holder.Slices == model.Entry.Slices) _whole.Add(holder.Node.Id);
            var isYoung = holder.Node.IsOnProbation(now);
            var fitsProbationLimit = !isYoung || onProbation < target / 3;
            if (_keepers < target && fitsProbationLimit && MayKeepAll(holder, view, model) && TryOccupy(holder))
            {
                _order.Add(holder.Node.Id);
                _keepers++;
                if (isYoung) onProbation++;
            }
            else others.Add(holder);
        }
        // A holder that shares a failure domain with a better one adds no safety, so it comes last.
        var duplicates = others.Where(holder => !TryOccupy(holder)).ToList();
        _order.AddRange(others.Except(duplicates).Concat(duplicates).Select(holder => holder.Node.Id));

        bool TryOccupy(RankedNode holder) =>
            FailureDomains.TryOccupy(domains, FailureDomains.FromNode(holder.Node, view.Policy));
    }

    /// <summary>Whether a node is one of those that should hold the whole model.</summary>
    public bool IsKeeper(NodeId node) => GetRank(node) < _keepers;

    /// <summary>Whether a node holds only a part of the model, and is not going to complete it.</summary>
    public bool IsFragment(NodeId node) => _order.Contains(node) && !IsKeeper(node) && !_whole.Contains(node);

    /// <summary>
    /// Returns a node's priority to keep the model; 0 is highest. Those whose copies do not count come last.
    /// </summary>
    public int GetRank(NodeId node) => _order.IndexOf(node) is >= 0 and var rank ? rank : _order.Count;

    private static IEnumerable<RankedNode> Sort(SwarmView view, ModelView model, Instant now)
    {
        var digest = PlacementOrder.ComputeDigest(view.EpochSalt, model.Entry);
        List<RankedNode> holders = [];
        bool IsWithinGrace(NodeView one) => one.Id == view.Self || one.GetAwayMs(now) <= view.Policy.Timings.GraceMs;
        foreach (var holding in model.Holders)
            if (view.Nodes.TryGetValue(holding.Node, out var node) && !holding.Verified.IsEmpty && !node.Draining
                && node.IsCounted && !holding.IsUnchecked && IsWithinGrace(node))
                holders.Add(new RankedNode(holding, node, holding.Verified.Count, RendezvousHashing.ComputeScore(
                    digest, RendezvousHashing.ComputeNodeDigest(node.Id),
                    RendezvousHashing.GetWeight(node.DonatedBytes))));
        // A node that keeps the files for an earlier revision would free nothing by trimming.
        var sharers = (model.Entry.SharedFiles?.Ranges ?? []).Select(range => range.Other).Distinct()
            .SelectMany(other => view.Find(other)?.Holders ?? []).Where(holding => !holding.Verified.IsEmpty)
            .Select(holding => holding.Node).ToList();
        // An owner's own files are never trimmed, so no other holder should wait for that.
        return holders.OrderBy(h => h.Node.IsUnlocated).ThenBy(h => h.Node.CountsLast).ThenByDescending(h => h.Slices)
            .ThenByDescending(h => h.Holding.InPlace).ThenByDescending(h => sharers.Contains(h.Node.Id))
            .ThenBy(h => h.Score).ThenBy(h => h.Node.Id);
    }

    private static bool MayKeepAll(RankedNode holder, SwarmView view, ModelView model)
    {
        if (!holder.Holding.Releasing.IsEmpty) return false;
        if (holder.Slices == model.Entry.Slices) return true;
        var missingBytes = ModelFetchProgress.GetBytes(
            model.Entry, Enumerable.Range(0, model.Entry.Slices).Except(holder.Holding.Verified.Slices));
        // With an exact test, rounding could cost a keeper its place halfway, and it would trim what it has fetched.
        return ModelFetchProgress.MayFit(missingBytes, holder.Node.FreeBytes) && !holder.Holding.InPlace
            && !holder.Node.AcceptsNothingNew && holder.Node.Declines.FindMatchingRule(model.Entry) is null;
    }
}
