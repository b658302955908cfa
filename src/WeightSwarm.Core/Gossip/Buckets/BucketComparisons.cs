using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Reconciles scopes other than this node's main one. A sharded node reconciles each of its buckets with peers that
/// subscribe to it; an unsharded node answers for whichever scope a peer asks about.
/// </summary>
internal sealed class BucketComparisons(
    RecordSet records, Sessions sessions, BucketBook? buckets, Comparisons comparisons)
{
    private const int MaxBegun = 4;
    private const uint FirstBucketScope = 2;

    private long _askedMs = long.MinValue;

    /// <summary>Monotonic time at which the scoped indexes can be dropped if no peer uses them before then.</summary>
    public long EndMs => _askedMs == long.MinValue ? long.MaxValue : _askedMs + 4 * Pace.ReconcileMs;

    private Pace Pace => records.Pace;

    /// <summary>Drops unused scoped indexes. An unsharded node keeps them only while peers ask for them.</summary>
    public void ForgetScopes(Instant now)
    {
        if (now.MonotonicMs < EndMs) return;
        _askedMs = long.MinValue;
        records.Indexes.ForgetScopes();
    }

    /// <summary>Reconciles each subscribed bucket in turn with the neighbours that share it.</summary>
    public void Update(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                Compare(session, now);
    }

    /// <summary>Handles a message whose scope is not this node's main one.</summary>
    public Complaint? OnReconcile(Session session, V1.Reconcile message, Instant now)
    {
        session.UsedMs = now.MonotonicMs;
        if (message.Scope > ReconcileLimits.MaxScope)
            return new Complaint(Offence.Malformed, $"a reconciliation message was rejected: scope {message.Scope}");
        if (message.Answer)
            return message.Scope >= FirstBucketScope ? OnAnswer(session, message, now) : null;
        if (IndexFor(session, message.Scope, now) is not { } index)
        {
            // Answer an unsharded peer with no ranges, then reconcile with it scope by scope.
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
