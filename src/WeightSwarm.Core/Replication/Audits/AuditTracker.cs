using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>The effect of one audit challenge on whether a replica counts towards the replica target.</summary>
internal enum AuditVerdict
{
    /// <summary>
    /// The audit decided nothing: the answer was missing or unclear, or a failure was ignored during a mass outage.
    /// </summary>
    Inconclusive,
    /// <summary>The audited node proved that it stores the data.</summary>
    Passed,
    /// <summary>
    /// The replica had failed an audit, but its node has since returned enough correct data blocks. It counts towards
    /// the replica target again.
    /// </summary>
    Cleared,
    /// <summary>
    /// The node denied having the model slice. It is challenged again once its updated list of stored slices has had
    /// time to arrive.
    /// </summary>
    Denied,
    /// <summary>The replica failed the audit and no longer counts towards the replica target.</summary>
    Failed,
}

/// <summary>The facts, besides the answer itself, that decide an audit's verdict.</summary>
/// <param name="UnixMs">When the audit ended.</param>
/// <param name="IsAdvertised">Whether the audited node still advertises the slice, on an available volume.</param>
/// <param name="HolderStartMs">When the audited node says that it started, in Unix milliseconds.</param>
/// <param name="CircuitBreakerOpen">Whether the circuit breaker for mass outages is open.</param>
internal readonly record struct AuditVerdictContext(
    long UnixMs, bool IsAdvertised, long HolderStartMs, bool CircuitBreakerOpen);

/// <summary>
/// Tracks one auditor's verdicts, which are local and never adopted by other nodes. Passes, failures, unclear answers
/// and missing answers are counted separately. Not thread-safe. <list type="bullet"> <item>One answer with wrong data
/// fails the replica. Answers are signed, so loss or delay cannot cause this.</item> <item>A node that denies having a
/// slice may have announced its removal in a record that has not arrived yet. The replica fails only if the node denies
/// it again later, has not restarted and still advertises it.</item> <item>Missing and unclear answers never fail a
/// replica, and none fails during a mass outage.</item> <item>A failed replica counts again after
/// <see cref="ClearingLeaves"/> consecutive correct blocks.</item> </list>
/// </summary>
public sealed class AuditTracker
{
    /// <summary>Number of consecutive correct blocks that clear a replica's failed audit.</summary>
    public const int ClearingLeaves = 16;

    private readonly SortedDictionary<ReplicaKey, ReplicaAuditHistory> _copies = [];

    /// <summary>The failed replicas and their failure times, in Unix milliseconds.</summary>
    public ImmutableSortedDictionary<ReplicaKey, long> Failed { get; private set; } =
        ImmutableSortedDictionary<ReplicaKey, long>.Empty;

    /// <summary>All replicas that have an audit history, in key order.</summary>
    public IReadOnlyDictionary<ReplicaKey, ReplicaAuditHistory> Copies => _copies;

    /// <summary>Returns the audit history of a replica.</summary>
    public ReplicaAuditHistory Get(ReplicaKey copy) => _copies.GetValueOrDefault(copy, ReplicaAuditHistory.None);

    /// <summary>Records an audit triggered by the audited node's restart, so that it is not repeated soon.</summary>
    internal void RecordRestart(ReplicaKey copy, long unixMs) => Put(copy, Get(copy) with { RestartMs = unixMs });

    /// <summary>
    /// Corrects audit times that are in the future because the clock was set back, and returns the replicas affected. A
    /// passed audit becomes stale, since its age is unknown. A failed replica stays failed, dated now.
    /// </summary>
    internal List<ReplicaKey> CorrectFutureTimes(long unixMs, TimingProfile timings)
    {
        var horizon = unixMs + timings.ClockSkewMs;
        var changed = _copies.Where(copy => copy.Value.PassedMs > horizon || copy.Value.FailedMs > horizon
            || copy.Value.DeniedMs > horizon || copy.Value.RestartMs > horizon).ToList();
        foreach (var (copy, history) in changed)
            Put(copy, history with
            {
                PassedMs = history.PassedMs > horizon ? 1 : history.PassedMs,
                FailedMs = Math.Min(history.FailedMs, unixMs),
                DeniedMs = history.DeniedMs > horizon ? 0 : history.DeniedMs,
                RestartMs = Math.Min(history.RestartMs, unixMs),
            });
        return changed.ConvertAll(copy => copy.Key);
    }

    internal void Forget(ReplicaKey copy)
    {
        _copies.Remove(copy);
        Failed = Failed.Remove(copy);
    }

    internal AuditVerdict RecordOutcome(
        ReplicaKey copy, StorageChallengeOutcome outcome, int leaves, AuditVerdictContext context,
        TimingProfile timings, string fault = "")
    {
        var (history, verdict) = outcome switch
        {
            StorageChallengeOutcome.Proven => ApplyPass(Get(copy), leaves, context),
            StorageChallengeOutcome.Failed => ApplyFailure(Get(copy), context, fault),
            StorageChallengeOutcome.NotHeld => ApplyDenial(Get(copy), context, timings),
            StorageChallengeOutcome.Offline =>
                (Get(copy) with { Offline = Get(copy).Offline + 1 }, AuditVerdict.Inconclusive),
            _ => (Get(copy) with { Unknown = Get(copy).Unknown + 1 }, AuditVerdict.Inconclusive),
        };
        Put(copy, history);
        return verdict;
    }

    private static (ReplicaAuditHistory, AuditVerdict) ApplyPass(
        ReplicaAuditHistory history, int leaves, AuditVerdictContext context)
    {
        var passed = history with { PassedMs = context.UnixMs, Passes = history.Passes + 1, DeniedMs = 0 };
        if (history.HasCredit) return (passed, AuditVerdict.Passed);
        var since = history.LeavesSince + leaves;
        return since < ClearingLeaves
            ? (passed with { LeavesSince = since }, AuditVerdict.Passed)
            : (passed with { LeavesSince = 0, FailedMs = 0, Fault = "" }, AuditVerdict.Cleared);
    }

    private static (ReplicaAuditHistory, AuditVerdict) ApplyFailure(
        ReplicaAuditHistory history, AuditVerdictContext context, string fault) =>
        context.CircuitBreakerOpen
            ? (history, AuditVerdict.Inconclusive)
            : (history with
            {
                FailedMs = context.UnixMs,
                Fault = fault,
                LeavesSince = 0,
                DeniedMs = 0,
                Fails = history.Fails + 1,
            }, AuditVerdict.Failed);

    private static (ReplicaAuditHistory, AuditVerdict) ApplyDenial(
        ReplicaAuditHistory history, AuditVerdictContext context, TimingProfile timings)
    {
        if (!context.IsAdvertised) return (history with { DeniedMs = 0 }, AuditVerdict.Inconclusive);
        if (context.CircuitBreakerOpen) return (history, AuditVerdict.Inconclusive);
        if (history.DeniedMs == 0 || history.DeniedStartMs != context.HolderStartMs)
        {
            var denied = history with { DeniedMs = context.UnixMs, DeniedStartMs = context.HolderStartMs };
            return (denied, AuditVerdict.Denied);
        }
        return context.UnixMs - history.DeniedMs < timings.AuditConfirmMs
            ? (history, AuditVerdict.Denied)
            : ApplyFailure(history, context, "the node denies holding a part that it advertises");
    }

    internal void Put(ReplicaKey copy, ReplicaAuditHistory history)
    {
        _copies[copy] = history;
        Failed = history.HasCredit ? Failed.Remove(copy) : Failed.SetItem(copy, history.FailedMs);
    }
}
