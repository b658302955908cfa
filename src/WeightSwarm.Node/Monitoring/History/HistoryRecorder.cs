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
        var (snapshot, unheard) = await swarm.QueryAsync(
            core => (core?.Snapshot, core?.View?.Nodes.Keys.ToDictionary(id => id, core.GetUnheardSinceMs)),
            cancellation);
        if (snapshot is not { View: { } view, Now: var now }) return;
        if (!isForced && view.Version == _version && now.MonotonicMs < _dueMs) return;
        (_version, _dueMs) = (view.Version, now.MonotonicMs + swarm.Timings.StartupQuietMs);

        var health = ModelHealthReport.FromView(view, now);
        var models = health.Models.RemoveAll(model => model.Entry.Slices == 0 || model.Risk == ModelLossRisk.Arriving);
        Total = (models.Sum(model => Math.Min(model.Counted, model.Target)), models.Sum(model => model.Target));
        // A row dated by a clock that is ahead would expire all copy counts.
        if (snapshot.ClockSuspectReason is not null) return;
        _detector.Observe(new NetworkObservation(
            $"network:{snapshot.Network}", snapshot.GetReachability(now)!, health, !snapshot.Peers.IsEmpty, unheard!,
            snapshot.GetName)
        { Departed = snapshot.Departed.Keys });
        if (!_detector.IsSettled) return;
        // A new entry can arrive before the record of its first copy, and the chart keeps each hour's minimum.
        bool IsNew(ModelHealth model) => model.Counted == 0
            && Math.Abs(now.UnixMs - view.Find(model.Entry.ModelId)!.AddedMs) < swarm.Timings.StartupQuietMs;
        store.CopyHistory.Record(
            models.Where(model => !IsNew(model)).Select(model => (model.Entry.ModelId, model.Counted))
                .Append((ReplicaCountHistoryStore.AllModels, Total.Copies)),
            now.UnixMs);
    }
}
