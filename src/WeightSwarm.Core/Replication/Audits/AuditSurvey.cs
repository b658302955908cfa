using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Finds the replicas that this node must audit. Scans all replicas at startup, then only those whose model changed or
/// whose epoch starts. New replicas and those of a restarted holder are scheduled promptly.
/// </summary>
internal sealed class AuditSurvey(NodeId self, AuditBook book, AuditDuties duties)
{
    /// <summary>
    /// Number of leaves in the audit after a holder restarts, which replaces that period's single leaf.
    /// </summary>
    private const int RestartLeaves = 4;

    /// <summary>Minimum number of periods between two restart audits of a replica.</summary>
    private const int RestartPeriods = 30;

    private const int MaxDoublings = 5;

    private readonly SortedDictionary<Hash256, Seen> _seen = [];
    private readonly SortedDictionary<NodeId, long> _started = [];
    private ImmutableSortedDictionary<NodeId, NodeView>? _nodes;
    private AuditSchedule? _schedule;
    private (SwarmView View, Instant Now)? _surveyed;
    private long _version = -1, _surveyedUnixMs = long.MinValue;
    private bool _isFirst = true;

    /// <summary>A model as of the last scan. <c>Complete</c> means that every holder had a node record.</summary>
    private sealed record Seen(ModelView View, bool Whole, SortedDictionary<NodeId, SliceSet> Claimed);

    /// <summary>Time (monotonic) at which the next epochs start.</summary>
    public long NextMs { get; private set; } = long.MinValue;

    public bool IsTurn(Instant now) => now.MonotonicMs >= NextMs;

    public bool IsDue(SwarmView view, Instant now) => IsTurn(now) || view.Version != _version;

    public ImmutableArray<NodeId> AuditorsOf(CopyKey copy, long epoch, SwarmView view, Instant now)
    {
        _surveyed ??= (view, now);
        return Schedule.AuditorsOf(copy, epoch);
    }

    /// <summary>The schedule for the last scanned view. Created lazily, because most scans find nothing new.</summary>
    private AuditSchedule Schedule => _schedule ??= new AuditSchedule(_surveyed!.Value.View, _surveyed.Value.Now);

    public void Run(SwarmView view, Instant now)
    {
        var (pace, turn) = (view.Policy.Pace, IsTurn(now));
        (_surveyed, _schedule) = ((view, now), null);
        // The wall clock was set back, so epochs that were already scanned will start again.
        if (now.UnixMs < _surveyedUnixMs) _surveyedUnixMs = long.MinValue;
        var models = view.Watched;
        foreach (var model in models)
        {
            var seen = _seen.GetValueOrDefault(model.Entry.ModelId);
            if (!ReferenceEquals(seen?.View, model) || !seen.Whole) LookAtModel(view, model, seen, now);
            else if (turn) LookAtTurns(view, model, now);
        }
        if (_seen.Count > models.Length)
            foreach (var gone in _seen.Keys.Except(models.Select(m => m.Entry.ModelId)).ToList())
                _seen.Remove(gone);
        LookAtStarts(view, now);
        if (turn) LookAtFailed(now, pace);
        if (turn) NextMs = now.MonotonicMs + AuditSchedule.NextBeginningMs(now.UnixMs, pace) - now.UnixMs;
        (_version, _surveyedUnixMs, _isFirst) = (view.Version, now.UnixMs, false);
    }

    private void LookAtModel(SwarmView view, ModelView model, Seen? before, Instant now)
    {
        var claimed = new SortedDictionary<NodeId, SliceSet>();
        var whole = true;
        foreach (var holder in model.Holders)
        {
            if (holder.Node == self) continue;
            if (!view.Nodes.ContainsKey(holder.Node))
            {
                whole = false;
                continue;
            }
            var known = before?.Claimed.GetValueOrDefault(holder.Node) ?? SliceSet.Empty;
            foreach (var slice in holder.Verified.Slices)
                Look(new CopyKey(holder.Node, model.Entry.ModelId, slice), !_isFirst && !known.Contains(slice),
                    view.Policy.Pace, now);
            claimed.Add(holder.Node, holder.Verified);
        }
        _seen[model.Entry.ModelId] = new Seen(model, whole, claimed);
    }

    private void LookAtTurns(SwarmView view, ModelView model, Instant now)
    {
        var pace = view.Policy.Pace;
        foreach (var holder in model.Holders)
        {
            if (holder.Node == self) continue;
            foreach (var slice in holder.Verified.Slices)
            {
                var copy = new CopyKey(holder.Node, model.Entry.ModelId, slice);
                if (AuditSchedule.EpochAt(copy, now.UnixMs, pace).StartMs > _surveyedUnixMs)
                    Look(copy, isNew: false, pace, now);
            }
        }
    }

    private void Look(CopyKey copy, bool isNew, Pace pace, Instant now)
    {
        // This node retries a replica that it marked as failed, regardless of the schedule, until it clears.
        var hasCredit = book.Of(copy).HasCredit;
        if (isNew && !hasCredit) AddRetry(copy, now.MonotonicMs);
        if (!hasCredit || !isNew && duties.Of(copy) is not null) return;
        var (epoch, start) = AuditSchedule.EpochAt(copy, now.UnixMs, pace);
        if (!isNew && book.Of(copy).PassedMs >= start) return;
        var place = Schedule.PlaceOf(self, copy, epoch);
        if (place < 0) return;
        if (isNew)
            duties.Add(new AuditDuty(
                copy, AuditCause.FirstHolding, now.MonotonicMs + AuditSchedule.JitterMs(copy, pace.AuditMs / 480),
                LeafDraw.Most));
        else duties.Add(new AuditDuty(copy, AuditCause.Turn, TurnMs(copy, epoch, place, pace, now), 1));
    }

    /// <summary>
    /// Returns the time (monotonic) of a turn. A missed turn, as after starting mid-epoch, gets a new jitter.
    /// </summary>
    private static long TurnMs(CopyKey copy, long epoch, int place, Pace pace, Instant now)
    {
        var inMs = AuditSchedule.DueMs(copy, epoch, place, pace) - now.UnixMs;
        return now.MonotonicMs + (inMs >= 0 ? inMs : AuditSchedule.JitterMs(copy, pace.AuditMs / 6));
    }

    private void LookAtStarts(SwarmView view, Instant now)
    {
        if (ReferenceEquals(_nodes, view.Nodes)) return;
        _nodes = view.Nodes;
        foreach (var (id, node) in view.Nodes)
        {
            if (id == self) continue;
            var isKnown = _started.TryGetValue(id, out var before);
            if (isKnown && node.StartedMs == before) continue;
            // An earlier start time also means a restart: the clock was wrong at one of the two starts.
            if (isKnown) Restarted(view, id, now);
            _started[id] = node.StartedMs;
        }
    }

    /// <summary>
    /// Brings the first auditor's turn forward, with more leaves, to detect data lost in a crash early.
    /// </summary>
    private void Restarted(SwarmView view, NodeId id, Instant now)
    {
        var pace = view.Policy.Pace;
        foreach (var model in view.Watched)
            if (model.Holders.BinarySearch(id) is { } holder)
                foreach (var slice in holder.Verified.Slices)
                {
                    var copy = new CopyKey(id, model.Entry.ModelId, slice);
                    if (now.UnixMs - book.Of(copy).RestartMs < RestartPeriods * pace.AuditMs) continue;
                    if (Schedule.PlaceOf(self, copy, AuditSchedule.EpochOf(copy, now.UnixMs, pace)) != 0) continue;
                    book.NoteRestart(copy, now.UnixMs);
                    // The holder has just started and may still be loading its replicas.
                    duties.Add(new AuditDuty(copy, AuditCause.Restart,
                        now.MonotonicMs + pace.StartupQuietMs + AuditSchedule.JitterMs(copy, pace.AuditMs / 12),
                        RestartLeaves));
                }
    }

    /// <summary>
    /// Retries failed replicas with one leaf, after one period and then with exponential backoff, to limit the effort
    /// spent on dishonest holders.
    /// </summary>
    private void LookAtFailed(Instant now, Pace pace)
    {
        foreach (var (copy, failedMs) in book.Failed)
        {
            var periods = 1L << Math.Min(book.Of(copy).Fails - 1, MaxDoublings);
            if (now.UnixMs - failedMs < periods * pace.AuditMs || duties.Of(copy) is not null) continue;
            AddRetry(copy, now.MonotonicMs + AuditSchedule.JitterMs(copy, pace.AuditMs / 12));
        }
    }

    /// <summary>
    /// Schedules one leaf, followed by the burst that clears the failure only if that leaf is correct.
    /// </summary>
    private void AddRetry(CopyKey copy, long dueMs) => duties.Add(new AuditDuty(
        copy, AuditCause.Failure, dueMs, 1, 1 + AuditBook.ClearingLeaves / LeafDraw.Most));
}
