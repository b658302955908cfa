using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Tracks fetch claims (a node's announcements that it is downloading a slice): which are active, when each times out,
/// and which nodes fulfil them. Stores only the per-node history; the claims are stored with their model.
/// </summary>
internal sealed class FetchClaimTracker(NodeId self)
{
    private const int PruneThreshold = 512;

    public FetchReliabilityTracker Reputation { get; } = new();

    /// <summary>Applies a node's announcement of a fetch; true if the node has now stopped being unreliable.</summary>
    public bool Apply(GossipedModelRecords model, Record record, TimingProfile timings, Instant now)
    {
        var body = RecordBodyCodec.ReadClaim(record);
        if (body.Cancelled)
        {
            End(model, record, now);
            return false;
        }
        var key = (RecordBodyCodec.GetSlice(record), record.Author);
        var percent = (int)Math.Min(body.ProgressPercent, 100);
        var attempt = GetAttempt(model, key, percent, SliceProgressMap.FromBitmap(body.Parts.Span), timings, now);
        var gained = attempt.Best - model.Attempts.GetValueOrDefault(key, attempt).Best;
        FetchRateMeter.Record(model, record.Author, gained, timings, now);
        model.Attempts[key] = attempt;
        model.Claims[key] = WithAcceptedProgress(
            new FetchClaim(record.Author, key.Item1, body.Score, percent, attempt.BestAtMs)
            {
                ClaimedMs = (long)body.ClaimedMs,
            },
            attempt);
        return Reputation.TryForgive(record.Author, timings, now.MonotonicMs);
    }

    /// <summary>Ends a fetch whose announcement was cancelled or has expired.</summary>
    public static void End(GossipedModelRecords model, Record record, Instant now)
    {
        var key = (RecordBodyCodec.GetSlice(record), record.Author);
        model.Claims.Remove(key);
        FetchRateMeter.Prune(model, record.Author);
        if (model.Attempts.TryGetValue(key, out var attempt)) model.Attempts[key] = attempt.AsEnded(now.MonotonicMs);
    }

    /// <summary>
    /// Rates the announced fetches of the slices that <paramref name="holder"/> has newly stored: the holder's count as
    /// completed, and other nodes' stalled ones as abandoned. Returns the nodes for which
    /// <see cref="FetchReliabilityTracker.IsUnreliable"/> changed.
    /// </summary>
    public IReadOnlyList<NodeId> Settle(
        GossipedModelRecords model, NodeId holder, V1.Holding? before, V1.Holding after, TimingProfile timings,
        Instant now)
    {
        if (model.Attempts.Count == 0) return [];
        List<NodeId> changed = [];
        foreach (var ((slice, node), attempt) in model.Attempts.ToList())
        {
            if (!Has(after, slice) || Has(before, slice)) continue;
            if (node != holder && !IsAbandoned(attempt, node, timings, now)) continue;
            model.Attempts.Remove((slice, node));
            if (node == holder) FetchRateMeter.Record(model, node, 100 - attempt.Best, timings, now);
            // A node does not rate itself.
            if (node == self) continue;
            if (node == holder ? Reputation.RecordKept(node, now.MonotonicMs)
                : Reputation.RecordBroken(node, now.MonotonicMs))
                changed.Add(node);
        }
        return changed;
    }

    /// <summary>Changes a fetch's recorded progress; true if it differs and the fetch is still announced.</summary>
    public static bool Change(
        GossipedModelRecords model, ReplicaKey key, Func<FetchClaimProgress, FetchClaimProgress> change)
    {
        var at = (key.Slice, key.Holder);
        if (!model.Attempts.TryGetValue(at, out var before) || (change(before) is var after && after == before))
            return false;
        model.Attempts[at] = after;
        if (!model.Claims.TryGetValue(at, out var claim)) return false;
        model.Claims[at] = WithAcceptedProgress(claim, after);
        return true;
    }

    private FetchClaimProgress GetAttempt(
        GossipedModelRecords model, (int Slice, NodeId Node) key, int percent, SliceProgressMap reported,
        TimingProfile timings, Instant now)
    {
        if (model.Attempts.Count > PruneThreshold) model.Attempts.RemoveWhere((_, old) => IsOld(old, timings, now));
        if (!model.Attempts.TryGetValue(key, out var known) || IsOld(known, timings, now))
            return FetchClaimProgress.Create(percent, reported, now.MonotonicMs);
        var next = known.WithClaim(percent, reported, now.MonotonicMs);
        // Once this node requires proof, progress counts only after it is proven.
        if (next.Best > known.Best && next.Proof is null) Reputation.RecordProgress(key.Node, now.MonotonicMs);
        return next;
    }

    private bool IsAbandoned(FetchClaimProgress attempt, NodeId author, TimingProfile timings, Instant now)
    {
        var (atMs, waits) = (now.MonotonicMs, timings.LastCopy);
        if (attempt.Proof is { Failed: true } || atMs - attempt.StartedMs >= waits.MaxFetchMs) return true;
        return atMs - attempt.AcceptedAtMs >= waits.ClaimTtlMs && Reputation.IsStalled(author, waits.ClaimTtlMs, atMs);
    }

    private static bool IsOld(FetchClaimProgress attempt, TimingProfile timings, Instant now) =>
        !attempt.Open && now.MonotonicMs - attempt.SeenMs >= timings.BelowTarget.ClaimTtlMs;

    private static bool Has(V1.Holding? holding, int slice) =>
        holding is not null && RecordBodyCodec.HasSlice(holding.Verified, slice);

    private static FetchClaim WithAcceptedProgress(
        FetchClaim claim, FetchClaimProgress attempt) => claim with
        {
            ProgressAtMs = attempt.AcceptedAtMs,
            StartedMs = attempt.StartedMs,
            IsSuspect = attempt.Proof is not null,
            IsDisproved = attempt.Proof is { Failed: true },
        };
}
