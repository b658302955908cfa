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

    private readonly ClaimantReputation _history = new();

    /// <summary>Whether a node has broken so many claims that its claims are ignored.</summary>
    public bool IsUnreliable(NodeId node) => _history.IsUnreliable(node);

    /// <summary>Applies a claim record. Returns true if that ended its author's rating as unreliable.</summary>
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
        model.Attempts[key] = attempt;
        model.Claims[key] = WithAcceptedProgress(
            new FetchClaim(record.Author, key.Item1, body.Epoch, body.Score, percent, attempt.BestAtMs),
            attempt);
        return _history.TryForgive(record.Author, timings, now.MonotonicMs);
    }

    /// <summary>Ends a claim that was cancelled or has expired.</summary>
    public static void End(GossipedModelRecords model, Record record, Instant now)
    {
        var key = (RecordBodyCodec.GetSlice(record), record.Author);
        model.Claims.Remove(key);
        if (model.Attempts.TryGetValue(key, out var attempt)) model.Attempts[key] = attempt.AsEnded(now.MonotonicMs);
    }

    /// <summary>
    /// Updates the fetch history when a node reports newly stored model slices. Its own fetches of those slices count
    /// as completed. Other nodes' stalled fetches of them count as abandoned. Returns the nodes that became, or stopped
    /// being, unreliable.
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
            // A node does not rate itself.
            if (node == self) continue;
            if (node == holder ? _history.RecordKept(node, now.MonotonicMs)
                : _history.RecordBroken(node, now.MonotonicMs))
                changed.Add(node);
        }
        return changed;
    }

    /// <summary>Requires Merkle proofs for a claim's further progress. Returns whether the claim changed.</summary>
    public static bool RequireProof(GossipedModelRecords model, ReplicaKey claim, long ttlMs, Instant now) =>
        Change(model, claim, attempt => attempt.AsSuspect(ttlMs, now.MonotonicMs));

    /// <summary>
    /// Accepts the parts that a node reported at <paramref name="reportedAtMs"/>, because it proved a block sampled
    /// from them. Returns whether the claim changed.
    /// </summary>
    public bool OnProven(
        GossipedModelRecords? model, ReplicaKey claim, SliceProgressMap proven, long reportedAtMs, Instant now)
    {
        _history.RecordProof(claim.Holder, now.MonotonicMs);
        return model is not null && Change(model, claim, attempt => attempt.WithProof(proven, reportedAtMs));
    }

    /// <summary>Records that a fetching node gave no conclusive answer when asked to prove its progress.</summary>
    public void OnUnproven(ReplicaKey claim) => _history.RecordMissingProof(claim.Holder);

    /// <summary>Records that a node failed to prove its reported progress. Returns whether the claim changed.</summary>
    public bool OnDisproved(GossipedModelRecords? model, ReplicaKey claim)
    {
        _history.RecordMissingProof(claim.Holder);
        return model is not null && Change(model, claim, attempt => attempt.AsDisproved());
    }

    private static bool Change(
        GossipedModelRecords model, ReplicaKey key, Func<FetchClaimProgress, FetchClaimProgress> change)
    {
        var at = (key.Slice, key.Holder);
        if (!model.Attempts.TryGetValue(at, out var before) || change(before) is var after && after == before)
            return false;
        model.Attempts[at] = after;
        if (!model.Claims.TryGetValue(at, out var claim)) return false;
        model.Claims[at] = WithAcceptedProgress(claim, after);
        return true;
    }

    private FetchClaimProgress GetAttempt(
        GossipedModelRecords model, (int, NodeId) key, int percent, SliceProgressMap reported, TimingProfile timings,
        Instant now)
    {
        if (model.Attempts.Count > PruneThreshold) PruneAttempts(model, timings, now);
        return model.Attempts.TryGetValue(key, out var known) && !IsOld(known, timings, now)
            ? Continue(known, key.Item2, percent, reported, now)
            : FetchClaimProgress.Create(percent, reported, now.MonotonicMs);
    }

    private FetchClaimProgress Continue(
        FetchClaimProgress known, NodeId author, int percent, SliceProgressMap reported, Instant now)
    {
        var next = known.WithClaim(percent, reported, now.MonotonicMs);
        // Once this node requires proof, progress counts only after it is proven.
        if (next.Best > known.Best && next.Proof is null) _history.RecordProgress(author, now.MonotonicMs);
        return next;
    }

    /// <summary>Whether a fetch of a model slice has failed, stalled or exceeded the maximum fetch time.</summary>
    private bool IsAbandoned(FetchClaimProgress attempt, NodeId author, TimingProfile timings, Instant now)
    {
        var (atMs, waits) = (now.MonotonicMs, timings.U0);
        if (attempt.Proof is { Failed: true } || atMs - attempt.StartedMs >= waits.MaxFetchMs) return true;
        return atMs - attempt.AcceptedAtMs >= waits.ClaimTtlMs && _history.IsStalled(author, waits.ClaimTtlMs, atMs);
    }

    private static void PruneAttempts(GossipedModelRecords model, TimingProfile timings, Instant now)
    {
        foreach (var (key, attempt) in model.Attempts.ToList())
            if (IsOld(attempt, timings, now))
                model.Attempts.Remove(key);
    }

    private static bool IsOld(FetchClaimProgress attempt, TimingProfile timings, Instant now) =>
        !attempt.Open && now.MonotonicMs - attempt.SeenMs >= timings.U2.ClaimTtlMs;

    private static bool Has(V1.Holding? holding, int slice) =>
        holding is not null && RecordBodyCodec.HasSlice(holding.Verified, slice);

    /// <summary>Copies this node's own assessment of a fetch into the claim.</summary>
    private static FetchClaim WithAcceptedProgress(
        FetchClaim claim, FetchClaimProgress attempt) => claim with
        {
            ProgressAtMs = attempt.AcceptedAtMs,
            StartedMs = attempt.StartedMs,
            IsSuspect = attempt.Proof is not null,
            IsDisproved = attempt.Proof is { Failed: true },
        };
}
