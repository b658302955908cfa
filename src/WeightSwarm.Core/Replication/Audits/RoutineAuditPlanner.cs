using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Queues this node's routine audits (turns) when one of the <see cref="AuditTimeWindows"/> opens. Each replica is
/// audited once per round of three windows, by the auditors assigned when the round starts. Auditor k acts in window k,
/// or in a later one if the replica has still not passed an audit. A node that was offline during a window is audited
/// when it returns. An overdue replica may be audited before the auditor's own window, or between windows after a
/// missed one.
/// </summary>
internal sealed class RoutineAuditPlanner(
    NodeId self, AuditTracker tracker, AuditQueue queue, Func<NodeId, Record?> findReport)
{
    /// <summary>
    /// Largest network in which an auditor catches up on all audits of a time window that it missed. In a larger one,
    /// other auditors are likely to step in, and so many nodes start each day that audited disks would never spin down.
    /// </summary>
    private const int MaxNodesToCatchUp = 8;

    private readonly SortedSet<NodeId> _missed = [];

    /// <summary>
    /// When to audit one node's replicas. Covers overdue replicas and those for which this node's auditor rank is at
    /// most <c>MaxRank</c>. Audits are spread over <c>LengthMs</c>, starting at the monotonic time <c>FromMs</c> + rank
    /// * <c>StepMs</c>. <c>StepMs</c> is 0 during an audit window.
    /// </summary>
    private readonly record struct HolderAuditTiming(int MaxRank, long FromMs, long LengthMs, long StepMs);

    /// <summary>A replica, this node's rank among its auditors, and when it last passed this node's audit.</summary>
    private sealed record RoutineAudit(ReplicaKey Copy, int Rank, long PassedMs);

    /// <summary>Returns the audit period (epoch) whose assigned auditors currently audit a replica.</summary>
    public static long GetEpoch(ReplicaKey copy, long unixMs, TimingProfile timings) =>
        AuditSchedule.GetEpoch(copy, AuditTimeWindows.GetRoundStartMs(copy.Holder, unixMs, timings), timings);

    /// <summary>
    /// Returns the earliest time (Unix ms) at which a passed audit still makes a routine audit unnecessary: the start
    /// of the node's audit round, minus the time resolution of audit reports. An audit almost a period old never
    /// counts; otherwise a node that is online only just before its round would be audited every second period.
    /// </summary>
    public static long GetSufficientPassMs(NodeId holder, long unixMs, TimingProfile timings) => Math.Max(
        AuditTimeWindows.GetRoundStartMs(holder, unixMs, timings) - timings.AuditMs / AuditReportCodec.PartsPerPeriod,
        unixMs - timings.AuditMs * 11 / 12);

    /// <summary>Records that a node was offline when its routine audit was due in the current audit window.</summary>
    public void NoteMissed(NodeId holder) => _missed.Add(holder);

    /// <summary>Queues the routine audits for the most recent audit window. Call once per window.</summary>
    public void PlanWindow(SwarmView view, Func<AuditSchedule> getSchedule, Instant now)
    {
        _missed.Clear();
        var plans = new SortedDictionary<NodeId, HolderAuditTiming>();
        foreach (var (holder, lengthMs) in GetWindowLengths(view))
            if (view.Nodes[holder].AbsentSinceMs is not null) _missed.Add(holder);
            else plans.Add(holder, PlanHolder(view, holder, lengthMs, now));
        QueueTurns(view, plans, getSchedule, now);
    }

    /// <summary>Queues routine audits of nodes that missed the last audit window and are now back online.</summary>
    public void PlanReturns(SwarmView view, List<NodeId> returned, Func<AuditSchedule> getSchedule, Instant now)
    {
        var missed = returned.FindAll(_missed.Remove);
        if (missed.Count == 0) return;
        var (lengths, plans) = (GetWindowLengths(view), new SortedDictionary<NodeId, HolderAuditTiming>());
        foreach (var holder in missed)
            if (lengths.TryGetValue(holder, out var lengthMs))
                plans.Add(holder, PlanCatchUp(lengthMs, view.Policy.Timings, now));
        QueueTurns(view, plans, getSchedule, now);
    }

    private static HolderAuditTiming PlanHolder(SwarmView view, NodeId holder, long lengthMs, Instant now)
    {
        var timings = view.Policy.Timings;
        var window = AuditTimeWindows.GetWindow(now.UnixMs, timings);
        var startMs = AuditTimeWindows.GetStartMs(window, timings);
        // The margin covers a timer that fires late.
        if (now.UnixMs - startMs < lengthMs + timings.AuditTimeoutMs)
            return new HolderAuditTiming(
                AuditTimeWindows.GetPlaceInRound(holder, window), now.MonotonicMs + startMs - now.UnixMs, lengthMs, 0);
        var plan = PlanCatchUp(lengthMs, timings, now);
        return view.Nodes.Count <= MaxNodesToCatchUp || view.Nodes[holder].StartedMs > startMs
            ? plan : plan with { MaxRank = -1 };
    }

    /// <summary>
    /// Schedules missed audits outside an audit window. The first auditor gives a restarted node time to load its
    /// replicas. Backup auditors follow within hours, as they may never be online with that node in a later window.
    /// </summary>
    private static HolderAuditTiming PlanCatchUp(long lengthMs, TimingProfile timings, Instant now) =>
        new(AuditSchedule.PerCopy - 1, now.MonotonicMs + timings.StartupQuietMs, lengthMs, 2 * lengthMs);

    /// <summary>Returns the audit window's length, in ms, for every other known node that stores replicas.</summary>
    private SortedDictionary<NodeId, long> GetWindowLengths(SwarmView view)
    {
        var slices = new SortedDictionary<NodeId, long>();
        foreach (var model in view.Watched)
            foreach (var holder in model.Holders)
                slices[holder.Node] = slices.GetValueOrDefault(holder.Node) + holder.Verified.Count;
        var lengths = new SortedDictionary<NodeId, long>();
        foreach (var (holder, count) in slices)
        {
            if (holder == self || !view.Nodes.TryGetValue(holder, out var node)) continue;
            // In a sharded network, this node sees only some of a holder's slices.
            var unseen = view.WatchesAll ? 0 : node.DonatedBytes / view.Policy.SliceBytes;
            lengths.Add(holder, AuditTimeWindows.GetLengthMs(Math.Max(count, unseen), view.Policy.Timings));
        }
        return lengths;
    }

    private void QueueTurns(
        SwarmView view, SortedDictionary<NodeId, HolderAuditTiming> plans, Func<AuditSchedule> getSchedule, Instant now)
    {
        if (plans.Count == 0) return;
        var freshness = new AuditFreshnessEvaluator(view, tracker, findReport, now);
        var batches = new SortedDictionary<NodeId, List<List<RoutineAudit>>>();
        foreach (var model in view.Watched)
            foreach (var holder in model.Holders)
            {
                if (!plans.TryGetValue(holder.Node, out var plan)) continue;
                var turns = FindTurns(view, model.Entry.ModelId, holder, plan, getSchedule(), freshness, now);
                if (turns.Count == 0) continue;
                if (!batches.TryGetValue(holder.Node, out var list)) batches.Add(holder.Node, list = []);
                list.Add(turns);
            }
        foreach (var (holder, list) in batches)
            QueueBatches(
                list, plans[holder], AuditTimeWindows.GetRoundStartMs(holder, now.UnixMs, view.Policy.Timings));
    }

    /// <summary>Returns a node's replicas of one model to audit, ordered by when they last passed an audit.</summary>
    private List<RoutineAudit> FindTurns(
        SwarmView view, Hash256 model, ModelSlicesOnNode holder, HolderAuditTiming plan, AuditSchedule schedule,
        AuditFreshnessEvaluator freshness, Instant now)
    {
        List<RoutineAudit> turns = [];
        var sufficientMs = GetSufficientPassMs(holder.Node, now.UnixMs, view.Policy.Timings);
        foreach (var slice in holder.Verified.Slices)
        {
            var copy = new ReplicaKey(holder.Node, model, slice);
            // A failed replica is retried on a schedule of its own.
            if (tracker.Get(copy) is var history && (!history.HasCredit || history.PassedMs >= sufficientMs)) continue;
            var epoch = GetEpoch(copy, now.UnixMs, view.Policy.Timings);
            var rank = schedule.GetAuditorRank(self, copy, epoch);
            if (rank < 0) continue;
            // In a window all ranks run at once, so an overdue replica is left to its first auditor that is online.
            if (rank <= plan.MaxRank || (plan.StepMs > 0 || AreOffline(view, schedule.GetAuditors(copy, epoch), rank))
                && freshness.IsOverdue(copy))
                turns.Add(new RoutineAudit(copy, rank, history.PassedMs));
        }
        turns.Sort((a, b) => (a.PassedMs, a.Copy.Slice).CompareTo((b.PassedMs, b.Copy.Slice)));
        return turns;
    }

    private static bool AreOffline(SwarmView view, ImmutableArray<NodeId> auditors, int count) =>
        auditors.Take(count).All(id => view.Nodes.GetValueOrDefault(id) is not { AbsentSinceMs: null });

    /// <summary>
    /// Queues one node's audits in a batch per model, so that both nodes load a model's metadata only once. The batch
    /// longest without a passed audit comes first, so audits that did not fit into the last round are not missed again.
    /// </summary>
    private void QueueBatches(List<List<RoutineAudit>> batches, HolderAuditTiming plan, long roundMs)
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
                queue.Add(new ScheduledAudit(turn.Copy, AuditCause.Turn, dueMs++ + turn.Rank * plan.StepMs, 1));
        }
    }
}
