using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// Tracks all nodes' claims: which are active, when each times out, and which nodes fulfil theirs. The claims are
/// stored with their model's state; only the per-node history is stored here.
/// </summary>
internal sealed class ClaimBook(NodeId self)
{
    private const int ManyTries = 512;

    private readonly ClaimHistory _history = new();

    /// <summary>Whether a node's claims are ignored.</summary>
    public bool IsUnreliable(NodeId node) => _history.IsUnreliable(node);

    /// <summary>Applies a new or updated claim.</summary>
    /// <returns>Whether its author has just become reliable again.</returns>
    public bool Take(ModelParts parts, Record record, Pace pace, Instant now)
    {
        var body = RecordBodies.Claim(record);
        if (body.Cancelled)
        {
            End(parts, record, now);
            return false;
        }
        var key = (RecordBodies.SliceOf(record), record.Author);
        var percent = (int)Math.Min(body.ProgressPercent, 100);
        var once = TryOf(parts, key, percent, PartMap.Read(body.Parts.Span), pace, now);
        parts.Tries[key] = once;
        parts.Claims[key] = Believed(
            new SliceClaim(record.Author, key.Item1, body.Epoch, body.Score, percent, once.BestAtMs), once);
        return _history.Forgives(record.Author, pace, now.MonotonicMs);
    }

    /// <summary>Ends a claim that was cancelled or expired.</summary>
    public static void End(ModelParts parts, Record record, Instant now)
    {
        var key = (RecordBodies.SliceOf(record), record.Author);
        parts.Claims.Remove(key);
        if (parts.Tries.TryGetValue(key, out var once)) parts.Tries[key] = once.Dropped(now.MonotonicMs);
    }

    /// <summary>
    /// Settles the claims on slices that a node has newly acquired. Its own claims are fulfilled, and other nodes'
    /// stalled claims on those slices are broken.
    /// </summary>
    /// <returns>The nodes whose reliability changed.</returns>
    public IReadOnlyList<NodeId> Settle(
        ModelParts parts, NodeId holder, V1.Holding? before, V1.Holding after, Pace pace, Instant now)
    {
        if (parts.Tries.Count == 0) return [];
        List<NodeId> changed = [];
        foreach (var ((slice, node), once) in parts.Tries.ToList())
        {
            if (!Has(after, slice) || Has(before, slice)) continue;
            if (node != holder && !IsLeftLying(once, node, pace, now)) continue;
            parts.Tries.Remove((slice, node));
            // A node does not rate itself.
            if (node == self) continue;
            if (node == holder ? _history.Kept(node, now.MonotonicMs) : _history.Broke(node, now.MonotonicMs))
                changed.Add(node);
        }
        return changed;
    }

    /// <summary>Marks a claim as suspect, so that only proven progress counts.</summary>
    /// <returns>Whether this node's view of the claim changed.</returns>
    public static bool Doubt(ModelParts parts, CopyKey claim, long ttlMs, Instant now) =>
        Change(parts, claim, once => once.Doubted(ttlMs, now.MonotonicMs));

    /// <summary>
    /// Records that a claimant proved a leaf of some parts, confirming the progress it had reported by that time.
    /// </summary>
    /// <inheritdoc cref="Doubt" path="/returns"/>
    public bool Shown(ModelParts? parts, CopyKey claim, PartMap shown, long saidAtMs, Instant now)
    {
        _history.Showed(claim.Holder, now.MonotonicMs);
        return parts is not null && Change(parts, claim, once => once.Shows(shown, saidAtMs));
    }

    /// <summary>Records that a claimant gave no conclusive answer to a challenge.</summary>
    public void NotShown(CopyKey claim) => _history.Owes(claim.Holder);

    /// <summary>Records that a claim was disproved.</summary>
    /// <inheritdoc cref="Doubt" path="/returns"/>
    public bool Disproved(ModelParts? parts, CopyKey claim)
    {
        _history.Owes(claim.Holder);
        return parts is not null && Change(parts, claim, once => once.Fails());
    }

    private static bool Change(ModelParts parts, CopyKey key, Func<ClaimTry, ClaimTry> change)
    {
        var at = (key.Slice, key.Holder);
        if (!parts.Tries.TryGetValue(at, out var before) || change(before) is var after && after == before)
            return false;
        parts.Tries[at] = after;
        if (!parts.Claims.TryGetValue(at, out var claim)) return false;
        parts.Claims[at] = Believed(claim, after);
        return true;
    }

    private ClaimTry TryOf(
        ModelParts parts, (int, NodeId) key, int percent, PartMap said, Pace pace, Instant now)
    {
        if (parts.Tries.Count > ManyTries) Forget(parts, pace, now);
        return parts.Tries.TryGetValue(key, out var known) && !IsOld(known, pace, now)
            ? Continue(known, key.Item2, percent, said, now) : ClaimTry.First(percent, said, now.MonotonicMs);
    }

    private ClaimTry Continue(ClaimTry known, NodeId author, int percent, PartMap said, Instant now)
    {
        var next = known.Claimed(percent, said, now.MonotonicMs);
        // Once this node requires proof, progress counts only after it is proven.
        if (next.Best > known.Best && next.Proof is null) _history.Moved(author, now.MonotonicMs);
        return next;
    }

    /// <summary>Whether an attempt has failed, stalled or exceeded the maximum fetch time.</summary>
    private bool IsLeftLying(ClaimTry once, NodeId author, Pace pace, Instant now)
    {
        var (atMs, waits) = (now.MonotonicMs, pace.U0);
        if (once.Proof is { Failed: true } || atMs - once.BeganMs >= waits.FetchMostMs) return true;
        return atMs - once.BelievedAtMs >= waits.ClaimTtlMs && _history.StandsStill(author, waits.ClaimTtlMs, atMs);
    }

    private static void Forget(ModelParts parts, Pace pace, Instant now)
    {
        foreach (var (key, once) in parts.Tries.ToList())
            if (IsOld(once, pace, now))
                parts.Tries.Remove(key);
    }

    private static bool IsOld(ClaimTry once, Pace pace, Instant now) =>
        !once.Open && now.MonotonicMs - once.SeenMs >= pace.U2.ClaimTtlMs;

    private static bool Has(V1.Holding? holding, int slice) => holding is not null &&
        slice / 8 < holding.Verified.Length && (holding.Verified[slice / 8] >> (slice % 8) & 1) != 0;

    /// <summary>Returns the claim with only the progress that this node accepts.</summary>
    private static SliceClaim Believed(SliceClaim claim, ClaimTry once) => claim with
    {
        ProgressAtMs = once.BelievedAtMs,
        BeganMs = once.BeganMs,
        IsDoubted = once.Proof is not null,
        IsDisproved = once.Proof is { Failed: true },
    };
}
