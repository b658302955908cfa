using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Schedules this node's routine audits. Each replica is audited once per audit cycle of three windows
/// (<see cref="AuditTimeWindows"/>), by auditors assigned when the cycle starts. The primary auditor acts from the
/// first window on, and the backups from the second and third, until the replica has passed. <para>A node that was
/// offline during a window is audited when it returns. An overdue replica is audited sooner: by a backup whose
/// predecessors are offline, or between windows by an auditor that missed one.</para>
/// </summary>
internal sealed class RoutineAuditPlanner(
    NodeId self, AuditTracker tracker, AuditQueue queue, Func<NodeId, Record?> findReport)
{
    /// <summary>
    /// The largest network in which an auditor catches up on all the audits of a window that it missed. In a larger
    /// one, other auditors are likely to step in, and late audits from every node that starts would keep disks
    /// spinning.
    /// </summary>
    private const int MaxNodesToCatchUp = 8;

    private readonly SortedSet<NodeId> _missed = [];

    /// <summary>When this node audits one peer's replicas.</summary>
    /// <param name="MaxRank">This node skips a replica if its auditor rank (0 for the primary) is higher than this,
    /// unless the replica is overdue.</param>
    /// <param name="FromMs">Monotonic time at which the audits start.</param>
    /// <param name="LengthMs">Time over which the audits are spread.</param>
    /// <param name="StepMs">Extra delay per auditor rank; 0 except when catching up on missed audits.</param>
    private readonly record struct PeerAuditSchedule(int MaxRank, long FromMs, long LengthMs, long StepMs);

    /// <summary>
    /// A replica to audit, with this node's position among its auditors (0 for the primary) and the time at which it
    /// last passed an audit by this node.
    /// </summary>
    private sealed record RoutineAudit(ReplicaKey Copy, int Rank, long PassedMs);

    /// <summary>
    /// Returns the epoch in which the audited node's current cycle started, which selects the auditors.
    /// </summary>
    public static long GetEpoch(ReplicaKey copy, long unixMs, TimingProfile timings) =>
        AuditSchedule.GetEpoch(copy, AuditTimeWindows.GetRoundStartMs(copy.Holder, unixMs, timings), timings);

    /// <summary>
    /// Returns the cut-off, in Unix milliseconds, for a passed audit to make a routine audit unnecessary. It is the
    /// start of the node's audit cycle, less the time resolution of audit reports. <para>It is never more than 11/12 of
    /// a period ago. Otherwise an audit just before a cycle would cover the whole cycle, and a node that is online only
    /// at that hour would be audited half as often.</para>
    /// </summary>
    public static long GetSufficientPassMs(NodeId holder, long unixMs, TimingProfile timings) => Math.Max(
        AuditTimeWindows.GetRoundStartMs(holder, unixMs, timings) - timings.AuditMs / AuditReportCodec.PartsPerPeriod,
        unixMs - timings.AuditMs * 11 / 12);

    /// <summary>Records that a node was offline when its routine audit was due, to audit it when it returns.</summary>
    public void RecordMissed(NodeId holder) => _missed.Add(holder);

    /// <summary>Queues this node's routine audits for the current audit window. Call it once per window.</summary>
    public void PlanWindow(SwarmView view, Func<AuditSchedule> getSchedule, Instant now)
    {
        _missed.Clear();
        var plans = new SortedDictionary<NodeId, PeerAuditSchedule>();
        foreach (var (holder, lengthMs) in GetWindowLengths(view))
            if (view.Nodes[holder].IsAway) _missed.Add(holder);
            else plans.Add(holder, PlanHolder(view, holder, lengthMs, now));
        QueueTurns(view, plans, getSchedule, now);
    }

    /// <summary>Queues audits of nodes that were offline when their routine audits were due and are now back.</summary>
    public void PlanReturns(SwarmView view, List<NodeId> returned, Func<AuditSchedule> getSchedule, Instant now)
    {
        var missed = returned.FindAll(_missed.Remove);
        if (missed.Count == 0) return;
        var (lengths, plans) = (GetWindowLengths(view), new SortedDictionary<NodeId, PeerAuditSchedule>());
        foreach (var holder in missed)
            if (lengths.TryGetValue(holder, out var lengthMs))
                plans.Add(holder, PlanCatchUp(lengthMs, view.Policy.Timings, now));
        QueueTurns(view, plans, getSchedule, now);
    }

    private static PeerAuditSchedule PlanHolder(SwarmView view, NodeId holder, long lengthMs, Instant now)
    {
        var timings = view.Policy.Timings;
        var window = AuditTimeWindows.GetWindow(now.UnixMs, timings);
        var startMs = AuditTimeWindows.GetStartMs(window, timings);
        // The margin covers a timer that fires late.
        if (now.UnixMs - startMs < lengthMs + timings.AuditTimeoutMs)
            return new PeerAuditSchedule(
                AuditTimeWindows.GetPlaceInRound(holder, window), now.MonotonicMs + startMs - now.UnixMs, lengthMs, 0);
        var plan = PlanCatchUp(lengthMs, timings, now);
        return view.Nodes.Count <= MaxNodesToCatchUp || view.Nodes[holder].StartedMs > startMs
            ? plan : plan with { MaxRank = -1 };
    }

    /// <summary>
    /// Schedules audits that missed their window. The primary auditor first gives a restarted node time to load its
    /// replicas. Backup auditors follow within hours, because either side may be offline in the next window.
    /// </summary>
    private static PeerAuditSchedule PlanCatchUp(long lengthMs, TimingProfile timings, Instant now) =>
        new(AuditSchedule.PerCopy - 1, now.MonotonicMs + timings.StartupQuietMs, lengthMs, 2 * lengthMs);

    /// <summary>Returns, for each peer that stores replicas, the ms over which to spread the audits of them.</summary>
    private SortedDictionary<NodeId, long> GetWindowLengths(SwarmView view)
    {
        var slices = new SortedDictionary<NodeId, long>();
        foreach (var model in view.Models)
            foreach (var holder in model.Holders)
                slices[holder.Node] = slices.GetValueOrDefault(holder.Node) + holder.Verified.Count;
        var lengths = new SortedDictionary<NodeId, long>();
        foreach (var (holder, count) in slices)
            if (holder != self && view.Nodes.ContainsKey(holder))
                lengths.Add(holder, AuditTimeWindows.GetLengthMs(count, view.Policy.Timings));
        return lengths;
    }

    private void QueueTurns(
        SwarmView view, SortedDictionary<NodeId, PeerAuditSchedule> plans, Func<AuditSchedule> getSchedule, Instant now)
    {
        if (plans.Count == 0) return;
        var freshness = new AuditFreshnessEvaluator(view, tracker.Get, findReport, now);
        var batches = new SortedDictionary<NodeId, List<List<RoutineAudit>>>();
        foreach (var model in view.Models)
            foreach (var holder in model.Holders)
            {
                if (!plans.TryGetValue(holder.Node, out var plan)) continue;
                var turns = FindTurns(view, model.Entry.ModelId, holder, plan, getSchedule(), freshness, now);
                if (turns.Count == 0) continue;
                batches.GetOrAdd(holder.Node).Add(turns);
            }
        foreach (var (holder, list) in batches)
            QueueBatches(
                list, plans[holder], AuditTimeWindows.GetRoundStartMs(holder, now.UnixMs, view.Policy.Timings));
    }

    /// <summary>Returns a node's replicas of one model to audit, ordered by when they last passed an audit.</summary>
    private List<RoutineAudit> FindTurns(
        SwarmView view, Hash256 model, ModelSlicesOnNode holder, PeerAuditSchedule plan, AuditSchedule schedule,
        AuditFreshnessEvaluator freshness, Instant now)
    {
        List<RoutineAudit> turns = [];
        var sufficientMs = GetSufficientPassMs(holder.Node, now.UnixMs, view.Policy.Timings);
        foreach (var slice in holder.Verified.Slices)
        {
            var copy = new ReplicaKey(holder.Node, model, slice);
            var history = tracker.Get(copy);
            // A failed replica is retried on a schedule of its own.
            if (!history.HasCredit || history.PassedMs >= sufficientMs) continue;
            var epoch = GetEpoch(copy, now.UnixMs, view.Policy.Timings);
            var rank = schedule.GetAuditorRank(self, copy, epoch);
            if (rank < 0) continue;
            if (rank > plan.MaxRank)
            {
                // In a window all ranks run at once, so an overdue replica is left to its first online auditor.
                var mayStandIn = plan.StepMs > 0 || AreOffline(view, schedule.GetAuditors(copy, epoch), rank);
                if (!mayStandIn || !freshness.IsOverdue(copy)) continue;
            }
            turns.Add(new RoutineAudit(copy, rank, history.PassedMs));
        }
        turns.Sort((a, b) => (a.PassedMs, a.Copy.Slice).CompareTo((b.PassedMs, b.Copy.Slice)));
        return turns;
    }

    private static bool AreOffline(SwarmView view, ImmutableArray<NodeId> auditors, int count) =>
        auditors.Take(count).All(id => view.Nodes.GetValueOrDefault(id) is not { AbsentSinceMs: null });

    /// <summary>
    /// Queues the audits of one node, grouped by model so that both nodes load each model's metadata only once. The
    /// least recently verified model comes first, so that the same models do not always miss the window.
    /// </summary>
    private void QueueBatches(List<List<RoutineAudit>> batches, PeerAuditSchedule plan, long roundMs)
    {
        var hashes = batches.ConvertAll(turns => RendezvousHashing.Draw(
            RendezvousHashing.ComputeOrderDigest(self.Hash, turns[0].Copy.Model) + (ulong)roundMs,
            RendezvousHashing.ComputeNodeDigest(turns[0].Copy.Holder)));
        var order = Enumerable.Range(0, batches.Count).OrderBy(n => (batches[n][0].PassedMs, hashes[n]));
        foreach (var (n, hash) in order.Zip(hashes.Order()))
        {
            // The queue orders by due time, so a millisecond per turn keeps the order within the batch.
            var dueMs = plan.FromMs + (long)Math.BigMul(hash, (ulong)plan.LengthMs, out _);
            foreach (var turn in batches[n])
                queue.Add(new ScheduledAudit(turn.Copy, AuditCause.Routine, dueMs++ + turn.Rank * plan.StepMs, 1));
        }
    }
}
