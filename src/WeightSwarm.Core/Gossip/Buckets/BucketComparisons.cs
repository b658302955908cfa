using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Anti-entropy of other records than those that this node compares with everybody: in a network that is parted, of one
/// bucket after the other with peers who have it; before that, of whatever part a peer asks about.
/// </summary>
internal sealed class BucketComparisons(
    RecordSet records, Sessions sessions, BucketBook? buckets, Comparisons comparisons)
{
    private const int MaxBegun = 4;
    private const uint FirstBucketScope = 2;

    private long _askedMs = long.MinValue;

    /// <summary>When (monotonic) nobody has asked about parts of the records for so long that they need not be told
    /// apart any more.</summary>
    public long EndMs => _askedMs == long.MinValue ? long.MaxValue : _askedMs + 4 * Pace.ReconcileMs;

    private Pace Pace => records.Pace;

    /// <summary>Below the threshold records are told apart only while others ask for it.</summary>
    public void ForgetScopes(Instant now)
    {
        if (now.MonotonicMs < EndMs) return;
        _askedMs = long.MinValue;
        records.Indexes.ForgetScopes();
    }

    /// <summary>Compares the own buckets in turn with the neighbours who have them.</summary>
    public void Update(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                Compare(session, now);
    }

    /// <summary>A message about other records than those that this node compares with everybody.</summary>
    public Complaint? OnReconcile(Session session, V1.Reconcile message, Instant now)
    {
        session.UsedMs = now.MonotonicMs;
        if (message.Scope > ReconcileLimits.MaxScope)
            return new Complaint(Offence.Malformed, $"a reconciliation was refused: scope {message.Scope}");
        if (message.Answer)
            return message.Scope >= FirstBucketScope ? OnAnswer(session, message, now) : null;
        if (IndexFor(session, message.Scope, now) is not { } index)
        {
            // Who hears of all is told so, and is compared with scope by scope.
            var known = session.Comparison;
            if (message.Scope == AntiEntropy.AllScope && !known.AgainSoon &&
                Timing.IsDue(known.LastMs, Pace.ReconcileMs / 10, now)) known.RepeatSoon(Pace, now);
            comparisons.End(session, message);
            return null;
        }
        var step = comparisons.Of(index).Handle(message);
        if (comparisons.Carry(session, message, step, now) is { } complaint) return complaint;
        if (message.Scope >= FirstBucketScope && IsEqual(step)) Compared(session, BucketOf(message), now);
        return null;
    }

    private Complaint? OnAnswer(Session session, V1.Reconcile message, Instant now)
    {
        var known = session.Comparison.ByBucket?.GetValueOrDefault(BucketOf(message));
        if (known is not { Reconciler: { } reconciler }) return null;
        var step = reconciler.Handle(message);
        if (comparisons.Carry(session, message, step, now) is { } complaint) return complaint;
        if (step.Outcome == ReconcileOutcome.Done) Compared(session, BucketOf(message), now);
        return null;
    }

    private void Compare(Session session, Instant now)
    {
        var begun = 0;
        foreach (var bucket in buckets!.Own.Own)
        {
            if (!buckets.Has(session.Peer, bucket)) continue;
            var one = session.Comparison.OfBucket(bucket);
            if (!Timing.IsDue(one.LastMs, Pace.ReconcileMs, now) || begun++ >= MaxBegun) continue;
            one.LastMs = now.MonotonicMs;
            one.Reconciler ??= comparisons.Of(records.Indexes.OfBucket(bucket, buckets.Own.Rules.Bits));
            comparisons.Begin(session, one.Reconciler, (uint)bucket + FirstBucketScope);
        }
    }

    private void Compared(Session session, int bucket, Instant now)
    {
        if (!records.IsParted || !buckets!.Own.Has(bucket)) return;
        session.Comparison.OfBucket(bucket).LastMs = now.MonotonicMs;
        if (buckets.Has(session.Peer, bucket)) buckets.Own.Compared(bucket);
    }

    private static bool IsEqual(ReconcileStep step) =>
        step is { Outcome: ReconcileOutcome.Done, ToPush.Count: 0, ToWant.Count: 0 };

    private static int BucketOf(V1.Reconcile message) => (int)(message.Scope - FirstBucketScope);

    private RecordIndex? IndexFor(Session session, uint scope, Instant now)
    {
        if (scope == AntiEntropy.AllScope || buckets is null) return null;
        if (scope >= FirstBucketScope && !buckets.Own.Has((int)(scope - FirstBucketScope))) return null;
        _askedMs = now.MonotonicMs;
        if (scope == AntiEntropy.GlobalScope && !session.KeepsCatalogue)
            return records.Indexes.LeasedGlobal.Get(records.GetLeaseCutoffMs(now));
        var bits = buckets.Own.Rules.Bits;
        return scope == AntiEntropy.GlobalScope ? records.Indexes.Global(bits)
            : scope - FirstBucketScope < 1u << bits ? records.Indexes.OfBucket((int)(scope - FirstBucketScope), bits)
            : null;
    }
}
