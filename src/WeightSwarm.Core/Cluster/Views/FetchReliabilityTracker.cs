using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Rates how reliably other nodes fulfil their fetch claims (announcements that they are downloading a slice). A claim
/// stops others from fetching its slice, so a false one delays repairs.
/// </summary>
/// <remarks>A claim is fulfilled if its author ends up storing the slice. It is broken if another node copies the slice
/// while the author makes no progress on any fetch, so no node is blamed for a dead source or for fetching slices one
/// at a time. Each node starts with credit for eight fulfilled claims. If it fulfils fewer than four in five, it is
/// unreliable: its claims are ignored, and other nodes no longer wait for it to claim a slice first. That ends when the
/// ratio recovers, or when it makes a claim at least a day (the longest claim timeout) after its last broken one. That
/// delay doubles each time the node becomes unreliable, up to 32 days.</remarks>
internal sealed class FetchReliabilityTracker
{
    private const int InitialKept = 8, MaxHistory = 64, MaxDoublings = 5;

    private readonly SortedDictionary<NodeId, NodeFetchHistory> _histories = [];

    /// <param name="Kept">Number of claims that the node fulfilled.</param>
    /// <param name="Broken">Number of its claims that others had to fulfil.</param>
    /// <param name="BrokenMs">Time of the last broken claim.</param>
    /// <param name="Demotions">Number of times it fell below four out of five.</param>
    /// <param name="ProgressMs">When one of its claims last made progress.</param>
    /// <param name="OwesProof">Whether it was challenged to prove progress and has not done so since.</param>
    private readonly record struct NodeFetchHistory(
        int Kept, int Broken, long BrokenMs, int Demotions, long? ProgressMs, bool OwesProof)
    {
        // Halve large counts so that recent claims dominate.
        public NodeFetchHistory Bounded => Kept + Broken <= MaxHistory ? this
            : this with { Kept = Kept / 2, Broken = Broken / 2 };

        public bool IsPoor => 5 * (Kept + InitialKept) < 4 * (Kept + Broken + InitialKept);
    }

    public bool IsUnreliable(NodeId node) => _histories.GetValueOrDefault(node).IsPoor;

    /// <summary>Makes an unreliable node reliable again if its penalty has run out; returns whether it did.</summary>
    public bool TryForgive(NodeId node, TimingProfile timings, long nowMs)
    {
        var history = _histories.GetValueOrDefault(node);
        if (!history.IsPoor || nowMs - history.BrokenMs < GetPenaltyMs(history, timings)) return false;
        // Forgive just enough that one more broken claim makes it unreliable again.
        while (history.IsPoor) history = history with { Broken = history.Broken - 1 };
        _histories[node] = history;
        return true;
    }

    public void RecordProgress(NodeId node, long nowMs)
    {
        var history = _histories.GetValueOrDefault(node);
        if (!history.OwesProof) _histories[node] = history with { ProgressMs = nowMs };
    }

    public void RecordProof(NodeId node, long nowMs) =>
        _histories[node] = _histories.GetValueOrDefault(node) with { ProgressMs = nowMs, OwesProof = false };

    /// <summary>Ignores the download progress that a node reports until it proves some with a Merkle proof.</summary>
    public void RecordMissingProof(NodeId node) =>
        _histories[node] = _histories.GetValueOrDefault(node) with { OwesProof = true };

    /// <summary>Whether none of the node's announced downloads has made progress within the timeout.</summary>
    public bool IsStalled(NodeId node, long timeoutMs, long nowMs) =>
        _histories.GetValueOrDefault(node).ProgressMs is not { } moved || nowMs - moved >= timeoutMs;

    /// <summary>Counts a download that the node completed; true if <see cref="IsUnreliable"/> changed.</summary>
    public bool RecordKept(NodeId node, long nowMs) =>
        Change(node, b => (b with { Kept = b.Kept + 1, ProgressMs = nowMs }).Bounded);

    /// <summary>Counts a download that the node abandoned; true if <see cref="IsUnreliable"/> changed.</summary>
    public bool RecordBroken(NodeId node, long nowMs) =>
        Change(node, b => (b with { Broken = b.Broken + 1, BrokenMs = nowMs }).Bounded);

    private static long GetPenaltyMs(NodeFetchHistory history, TimingProfile timings) =>
        timings.BelowTarget.ClaimTtlMs << Math.Clamp(history.Demotions - 1, 0, MaxDoublings);

    private bool Change(NodeId node, Func<NodeFetchHistory, NodeFetchHistory> change)
    {
        var before = _histories.GetValueOrDefault(node);
        var after = change(before);
        _histories[node] = after.IsPoor && !before.IsPoor ? after with { Demotions = after.Demotions + 1 } : after;
        return before.IsPoor != after.IsPoor;
    }
}
