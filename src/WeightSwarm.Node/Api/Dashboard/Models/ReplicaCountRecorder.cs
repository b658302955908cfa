using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Records each model's copy count for the history chart on its page.</summary>
internal sealed partial class ReplicaCountRecorder(
    SwarmHandle swarm, Clock clock, NodeStore store,
    ILogger<ReplicaCountRecorder> log)
    : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            // A node that has just started has not yet learned what the others hold.
            var timings = swarm.Charter?.Policy.Timings;
            var wait = TimeSpan.FromMilliseconds(timings?.StartupQuietMs ?? TimingProfile.Real.PlanMs);
            await Task.Delay(wait, clock.Time, stopping);
            if (timings is null) continue;
            // A row dated by a clock that is ahead would expire the whole history.
            var view = await swarm.QueryAsync(
                core => core is { ClockSuspectReason: null } ? core.View : null, stopping);
            if (view is null) continue;
            // Counting a large catalogue is slow, so do it off the core's thread.
            var now = clock.Now;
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
    }

    [LoggerMessage(2120, LogLevel.Warning, "Could not record copy counts: {Problem}")]
    private partial void LogRecordFailed(string problem);
}
