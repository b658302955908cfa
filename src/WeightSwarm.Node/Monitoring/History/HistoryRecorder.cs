using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Monitoring.History;

/// <summary>Records the network's events, and the copy counts for the charts. Thread-safe.</summary>
public sealed class HistoryRecorder(
    SwarmHandle swarm, Clock clock, NodeStore store) : PeriodicLoop(clock)
{
    private readonly AsyncLock _lock = new();
    private readonly NetworkChangeDetector _detector = new(store.History);
    private long _version, _dueMs;

    /// <summary>The latest count of <see cref="ReplicaCountHistoryStore.AllModels"/>, and its target.</summary>
    public (int Copies, int Target) Total { get; private set; }

    /// <inheritdoc/>
    protected override long IntervalMs => swarm.PollTimings.PlanMs;

    /// <summary>Brings the history up to date.</summary>
    public Task RefreshAsync(CancellationToken cancellation) => RecordAsync(isForced: true, cancellation);

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping) => RecordAsync(isForced: false, stopping);

    private async Task RecordAsync(bool isForced, CancellationToken cancellation)
    {
        using var locked = await _lock.EnterAsync(cancellation);
        if (swarm.Charter is not null) await ObserveAsync(isForced, cancellation);
        store.History.Save();
    }

    private async Task ObserveAsync(bool isForced, CancellationToken cancellation)
    {
        var (snapshot, unheard, proposals) = await swarm.QueryAsync(
            core => (core?.Snapshot, core?.View?.Nodes.Keys.ToDictionary(id => id, core.GetUnheardSinceMs),
                core?.Proposals),
            cancellation);
        if (snapshot is not { View: { } view, Now: var now }) return;
        if (!isForced && view.Version == _version && now.MonotonicMs < _dueMs) return;
        (_version, _dueMs) = (view.Version, now.MonotonicMs + swarm.Timings.StartupQuietMs);

        var health = ModelHealthReport.FromView(view, now);
        var models = health.Models.RemoveAll(model => model.Entry.Slices == 0 || model.Risk == ModelLossRisk.Arriving);
        Total = (models.Sum(model => Math.Min(model.Counted, model.Target)), models.Sum(model => model.Target));
        // A row dated by a clock that is ahead would expire all copy counts.
        if (snapshot.ClockSuspectReason is not null) return;
        var reach = snapshot.GetReachability(now)!;
        _detector.Observe(new NetworkObservation(
            $"network:{snapshot.Network}", reach, health, !snapshot.Peers.IsEmpty, unheard!, snapshot.GetName)
        { Departed = snapshot.Departed.Keys });
        DecisionDetector.Observe(store.History, new(view, now, snapshot.Roster, snapshot.Pinned, proposals!));

        var counts = models.Where(IsCountKnown).Select(model => (model.Entry.ModelId, model.Counted)).ToList();
        if (_detector.IsSettled || (counts.Count > 0 && counts.Count == models.Length))
            counts.Add((ReplicaCountHistoryStore.AllModels, Total.Copies));
        store.CopyHistory.Record(counts, now.UnixMs);

        // A new entry can arrive before the record of its first copy. No older copies of it are yet to be heard of.
        bool IsCountKnown(ModelHealth model)
        {
            var ageMs = Math.Abs(now.UnixMs - view.Find(model.Entry.ModelId)!.AddedMs);
            var isNew = ageMs < Math.Min(swarm.Timings.StartupQuietMs, reach.AwakeMs);
            return isNew ? model.Counted > 0 : _detector.IsSettled;
        }
    }
}
