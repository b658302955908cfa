using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Reconciles subsets of the records, called scopes, with peers. A node that follows only some buckets
/// reconciles each with its other subscribers. A node that follows all of them only answers such requests.
/// </summary>
internal sealed class BucketReconciler(
    GossipRecordSet records, GossipSessionTable sessions, BucketSubscriberTracker? subscribers,
    ReconciliationExchange exchange)
{
    private const int MaxConcurrent = 4;
    private const uint FirstBucketScope = 2;

    private long _lastRequestMs = long.MinValue;

    /// <summary>Monotonic time at which the per-bucket indexes can be freed. Each use postpones it.</summary>
    public long EndMs => _lastRequestMs == long.MinValue ? long.MaxValue : _lastRequestMs + 4 * Timings.ReconcileMs;

    private TimingProfile Timings => records.Timings;

    /// <summary>
    /// Frees the per-bucket indexes that were built to answer peers, once no peer has asked for a while.
    /// </summary>
    public void ForgetScopes(Instant now)
    {
        if (now.MonotonicMs < EndMs) return;
        _lastRequestMs = long.MinValue;
        records.Indexes.ForgetScopes();
    }

    /// <summary>Reconciles each subscribed bucket in turn with the neighbours that share it.</summary>
    public void Update(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                ReconcileBuckets(session, now);
    }

    /// <summary>Handles a reconciliation message about a subset of the records, such as one bucket.</summary>
    public ProtocolViolationReport? OnReconcile(GossipSession session, V1.Reconcile message, Instant now)
    {
        session.UsedMs = now.MonotonicMs;
        if (message.Scope > ReconcileLimits.MaxScope)
            return new ProtocolViolationReport(
                ProtocolViolation.Malformed, $"a reconciliation message was rejected: scope {message.Scope}");
        if (message.Answer)
            return message.Scope >= FirstBucketScope ? OnAnswer(session, message, now) : null;
        if (FindIndex(session, message.Scope, now) is not { } index)
        {
            // Answer an unsharded peer with no ranges, then reconcile with it scope by scope.
            var known = session.ReconcileState;
            if (message.Scope == AntiEntropy.AllScope && !known.RepeatScheduled &&
                PeriodicSchedule.IsDue(known.LastMs, Timings.ReconcileMs / 10, now)) known.RepeatSoon(Timings, now);
            exchange.End(session, message);
            return null;
        }
        var step = exchange.CreateReconciler(index).Handle(message);
        if (exchange.Execute(session, message, step, now) is { } violation) return violation;
        if (message.Scope >= FirstBucketScope && IsEqual(step)) MarkReconciled(session, GetBucket(message), now);
        return null;
    }

    private ProtocolViolationReport? OnAnswer(GossipSession session, V1.Reconcile message, Instant now)
    {
        var known = session.ReconcileState.ByBucket?.GetValueOrDefault(GetBucket(message));
        if (known is not { Reconciler: { } reconciler }) return null;
        var step = reconciler.Handle(message);
        if (exchange.Execute(session, message, step, now) is { } violation) return violation;
        if (step.Outcome == ReconcileOutcome.Done) MarkReconciled(session, GetBucket(message), now);
        return null;
    }

    private void ReconcileBuckets(GossipSession session, Instant now)
    {
        var started = 0;
        foreach (var bucket in subscribers!.Own.Own)
        {
            if (!subscribers.IsSubscribed(session.Peer, bucket)) continue;
            var state = session.ReconcileState.GetBucket(bucket);
            if (!PeriodicSchedule.IsDue(state.LastMs, Timings.ReconcileMs, now) || started++ >= MaxConcurrent) continue;
            state.LastMs = now.MonotonicMs;
            state.Reconciler ??= exchange.CreateReconciler(
                records.Indexes.GetBucket(bucket, subscribers.Own.Rules.Bits));
            exchange.Start(session, state.Reconciler, (uint)bucket + FirstBucketScope);
        }
    }

    private void MarkReconciled(GossipSession session, int bucket, Instant now)
    {
        if (!records.IsSharded || !subscribers!.Own.Has(bucket)) return;
        session.ReconcileState.GetBucket(bucket).LastMs = now.MonotonicMs;
        if (subscribers.IsSubscribed(session.Peer, bucket)) subscribers.Own.MarkReconciled(bucket);
    }

    private static bool IsEqual(ReconcileStep step) =>
        step is { Outcome: ReconcileOutcome.Done, ToPush.Count: 0, ToWant.Count: 0 };

    private static int GetBucket(V1.Reconcile message) => (int)(message.Scope - FirstBucketScope);

    private RecordReconciliationIndex? FindIndex(GossipSession session, uint scope, Instant now)
    {
        if (scope == AntiEntropy.AllScope || subscribers is null) return null;
        if (scope >= FirstBucketScope && !subscribers.Own.Has((int)(scope - FirstBucketScope))) return null;
        _lastRequestMs = now.MonotonicMs;
        if (scope == AntiEntropy.GlobalScope && !session.KeepsCommits)
            return records.Indexes.GetForOlderPeer(
                isGlobal: true, session.KeepsCatalogue, records.GetLeaseCutoffMs(now));
        var bits = subscribers.Own.Rules.Bits;
        return scope == AntiEntropy.GlobalScope ? records.Indexes.GetGlobal(bits)
            : scope - FirstBucketScope < 1u << bits ? records.Indexes.GetBucket((int)(scope - FirstBucketScope), bits)
            : null;
    }
}
