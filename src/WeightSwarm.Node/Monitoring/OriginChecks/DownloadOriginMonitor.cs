using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>The result of checking whether a model is still available at the URL that it came from.</summary>
/// <param name="State"><see cref="DownloadOriginState.Unknown"/> if this node may not connect to the origin.</param>
/// <param name="Detail">See <see cref="UpstreamCheckResult.Detail"/>.</param>
internal readonly record struct UpstreamProbeResult(DownloadOriginState State, string Detail = "");

/// <summary>
/// Checks whether this node's models can still be downloaded from their origins, and gossips the results. Sends at most
/// one result per <c>PlanMs</c> (a minute), the rate at which some daemon versions forward them.
/// </summary>
internal sealed partial class DownloadOriginMonitor(
    SwarmHandle swarm, ReplicaTable held, HuggingFaceUpstreamProbe hubs, DownloadUrlChecker web,
    LiveSettings settings, WorkPauseGate gate,
    Clock clock, ILogger<DownloadOriginMonitor> log) : BackgroundLoop
{
    // A very slow server must not prevent the other reports from being renewed.
    private const int MaxPeriodsPerProbe = 15;

    private readonly UpstreamCheckScheduler _schedule = new();

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            var view = await swarm.GetViewAsync(stopping);
            if (view is not null && settings.Latest.Get<bool>(SettingTable.WatchOrigins))
                await RunNextTaskAsync(view, stopping);
            // Poll quickly until the network's timing profile is known.
            await Task.Delay(
                TimeSpan.FromMilliseconds((view?.Policy.Timings ?? TimingProfile.Drill).PlanMs), clock.Time, stopping);
        }
    }

    private async Task RunNextTaskAsync(SwarmView view, CancellationToken stopping)
    {
        if (_schedule.TakeNextTask(view, clock.Now) is not { } task) return;
        var (entry, finding) = (task.Model.Entry, task.Own);
        if (task.IsCheck && !gate.IsPaused && held.GetContent(entry.ModelId) is { } content
            && await ProbeAsync(task, content, view.Policy.Timings, stopping) is { } result)
            finding = _schedule.OnChecked(task, result.State, result.Detail, view.Policy.Timings, clock.Now);
        if (finding is null) return;
        if (finding.State != (task.Own?.State ?? DownloadOriginState.There))
            LogChanged(entry.Model, task.Place.Files.Host, finding.State, finding.Detail);
        swarm.Post(new CoreInput.DownloadOriginChecked(entry.ModelId, finding));
    }

    /// <summary>Checks a model's download URL; null if this node lacks the hashes to verify the response.</summary>
    private async Task<UpstreamProbeResult?> ProbeAsync(
        UpstreamCheckTask task, ValidatedModelMetadata content, TimingProfile timings, CancellationToken stopping)
    {
        var place = task.Place;
        using var deadline = new CancellationTokenSource(
            TimeSpan.FromMilliseconds(MaxPeriodsPerProbe * timings.PlanMs), clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
        try
        {
            if (place.Hub is null) return await web.ProbeAsync(place.Files, content.Metainfo, linked.Token);
            var result = await hubs.ProbeAsync(place.Hub, task.Model, content, linked.Token);
            if (result.State is not (DownloadOriginState.Gone or DownloadOriginState.Unreachable)) return result;
            // A mirror may serve a hub's file paths without its API.
            var file = await web.ProbeAsync(place.Files, content.Metainfo, linked.Token);
            return file.State == DownloadOriginState.There ? file : result;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return new UpstreamProbeResult(DownloadOriginState.Unreachable);
        }
        catch (PieceHashesUnavailableException)
        {
            return null;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // Every holder checks the origin, so a reply that stopped this daemon would stop all of them.
            LogUnexpected(place.Files.Host, e);
            return new UpstreamProbeResult(DownloadOriginState.Unreachable);
        }
    }

    [LoggerMessage(2500, LogLevel.Information, "{Model} at its origin {Host}: {State} {Detail}")]
    private partial void LogChanged(string model, string host, DownloadOriginState state, string detail);

    [LoggerMessage(2509, LogLevel.Error, "Unexpected error while checking whether {Host} still serves a model")]
    private partial void LogUnexpected(string host, Exception problem);
}
