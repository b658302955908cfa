using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Anti-entropy: what broadcast missed is found by comparing sets of records, with each neighbour now and then, and
/// with a uniformly drawn node, which also mends an overlay that has come apart. This is about the records that
/// everybody has; those of single buckets have comparisons of their own.
/// </summary>
internal sealed class AntiEntropy(RecordSet records, Sessions sessions, Comparisons comparisons)
{
    /// <summary>The scope of all records, and that of those in no bucket.</summary>
    public const uint AllScope = 0, GlobalScope = 1;

    private long _visitedMs = long.MinValue;

    // Who brought old news last, or may do so, and when.
    private SessionId _filler;
    private long _filledMs = long.MinValue;
    private bool _fills;

    /// <summary>What is compared with everybody: all records or, when the network is parted, those of no
    /// bucket.</summary>
    public uint MainScope => records.IsParted ? GlobalScope : AllScope;

    /// <summary>When (monotonic) sets are to be compared with some node of the whole network again.</summary>
    public long VisitDueMs => Timing.After(_visitedMs, Pace.ReconcileFarMs);

    private Pace Pace => records.Pace;

    /// <summary>Sets are being compared with some node of the whole network.</summary>
    public void Visited(Instant now) => _visitedMs = now.MonotonicMs;

    /// <summary>Begins the comparisons that are due.</summary>
    /// <param name="now">The time.</param>
    /// <param name="soon">Those due by then are done now.</param>
    public void Update(Instant now, Instant soon)
    {
        foreach (var session in sessions.All)
            if ((session.Active || session.Comparison.AgainSoon) &&
                Timing.IsDue(session.Comparison.LastMs, Pace.ReconcileMs, session.Comparison.AgainSoon ? now : soon))
                CompareInTurn(session, now);
    }

    /// <summary>
    /// Compares sets with a peer, unless this node is being filled up by another one now: two would bring it the same.
    /// Nobody can keep the others waiting for long.
    /// </summary>
    public void CompareInTurn(Session session, Instant now)
    {
        session.Comparison.Wait(now);
        if (MustWait(session, now)) session.Comparison.RepeatSoon(Pace, now);
        else Compare(session, now);
    }

    /// <summary>Compares sets with every neighbour, whoever's turn it is.</summary>
    public void CompareWithAll(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active)
                Compare(session, now);
    }

    /// <summary>A peer brought a record that is no news, as it does while it fills this node up.</summary>
    public void Filled(Session session, Instant now) =>
        (_filler, _filledMs, _fills) = (session.Id, now.MonotonicMs, true);

    /// <summary>A message of a comparison in the main scope.</summary>
    public Complaint? OnReconcile(Session session, V1.Reconcile message, Instant now)
    {
        var comparison = session.Comparison;
        if (!message.Answer && MustWait(session, now))
        {
            // When this node has its hands free it begins one itself.
            comparison.Wait(now);
            comparison.RepeatSoon(Pace, now);
            comparisons.End(session, message);
            return null;
        }
        comparison.LastMs = session.UsedMs = now.MonotonicMs;
        comparison.AgainSoon = false;
        var step = GetReconciler(session, now).Handle(message);
        if (comparisons.Carry(session, message, step, now) is { } complaint) return complaint;
        if (step.Outcome == ReconcileOutcome.OutOfRounds) comparison.RepeatSoon(Pace, now);
        if (step.IsLast) comparison.FirstCompletedMs ??= now.MonotonicMs;
        // It brought nothing: whoever waits need not.
        if (message.Answer && step is { Reply: null, ToWant.Count: 0 } && session.Id == _filler && !_fills)
            _filledMs = long.MinValue;
        return null;
    }

    private bool MustWait(Session session, Instant now)
    {
        if (session.Id == _filler || _filledMs == long.MinValue) return false;
        if (now.MonotonicMs - _filledMs >= 2 * Pace.GraftMs) return false;
        var sinceMs = session.Comparison.WaitsSinceMs;
        return sinceMs == long.MaxValue || now.MonotonicMs - sinceMs < Pace.ReconcileMs / 10;
    }

    private void Compare(Session session, Instant now)
    {
        var comparison = session.Comparison;
        // Until it is known how much a new peer brings, the others wait.
        if (comparison.Reconciler is null) (_filler, _filledMs, _fills) = (session.Id, now.MonotonicMs, false);
        comparison.Begin(now);
        comparisons.Begin(session, GetReconciler(session, now), MainScope);
    }

    private Reconciler GetReconciler(Session session, Instant now)
    {
        // Fetched every time, because that also drops the records that have lapsed since.
        var leased = records.IsParted ? records.Indexes.LeasedGlobal : records.Indexes.LeasedAll;
        var index = session.KeepsCatalogue ? records.Index : leased.Get(records.GetLeaseCutoffMs(now));
        return session.Comparison.Reconciler ??= comparisons.Of(index);
    }
}
