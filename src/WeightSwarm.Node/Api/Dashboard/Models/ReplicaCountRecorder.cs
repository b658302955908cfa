using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Records each model's copy count for the history chart on its page.</summary>
internal sealed partial class ReplicaCountRecorder(
    SwarmHandle swarm, Clock clock, NodeStore store, ILogger<ReplicaCountRecorder> log) : PeriodicLoop(clock)
{
    private bool _hadCharter;

    protected override long IntervalMs => _hadCharter ? swarm.Timings.StartupQuietMs : TimingProfile.Real.PlanMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        // A node that has just started or joined needs one interval to learn what the others hold.
        var isSettled = _hadCharter;
        _hadCharter = snapshot?.Charter is not null;
        // A row dated by a clock that is ahead would expire the whole history.
        if (!isSettled || snapshot is not { ClockSuspectReason: null, View: { } view }) return;
        var now = Clock.Now;
        try
        {
            store.CopyHistory.Record(
                ModelHealthReport.FromView(view, now).Models.Where(model => model.Entry.Slices > 0)
                    .Select(model => (model.Entry.ModelId, model.Counted)),
                now.UnixMs);
        }
        catch (NodeStoreException e) when (e is not DatabaseCorruptException)
        {
            LogRecordFailed(e.Message);
        }
    }

    [LoggerMessage(2120, LogLevel.Warning, "Could not record copy counts: {Problem}")]
    private partial void LogRecordFailed(string problem);
}
