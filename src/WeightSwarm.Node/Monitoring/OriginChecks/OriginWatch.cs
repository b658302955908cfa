using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>
/// Checks whether this node's models are still available at their origins, and reports to the network. Sends one report
/// per planning period, the rate at which every daemon version relays them.
/// </summary>
internal sealed partial class OriginWatch(
    SwarmInbox inbox, CustodyTable held, HubLook hubs, WebLook web, LiveSettings settings, WorkGate gate, Clock clock,
    HostFailure failure, ILogger<OriginWatch> log) : BackgroundLoop(failure)
{
    // A very slow server must not prevent the other reports from being renewed.
    private const int MaxPeriodsOfALook = 15;

    private readonly OriginDuty _duty = new();

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            var view = await inbox.AskAsync(core => core?.View, stopping);
            if (view is not null && settings.Latest.Get<bool>(SettingTable.WatchOrigins))
                await DoNextAsync(view, stopping);
            // Poll quickly until the network's timing profile is known.
            await Task.Delay(TimeSpan.FromMilliseconds((view?.Policy.Pace ?? Pace.Drill).PlanMs), clock.Time, stopping);
        }
    }

    private async Task DoNextAsync(SwarmView view, CancellationToken stopping)
    {
        if (_duty.Next(view, clock.Now) is not { } task) return;
        var (entry, finding) = (task.Model.Entry, task.Own);
        if (task.IsLook && !gate.IsPaused && held.ContentOf(entry.ModelId) is { } content)
        {
            var sight = await LookAsync(task.Place, content, view.Policy.Pace, stopping);
            finding = _duty.Seen(task, sight.State, sight.Detail, view.Policy.Pace, clock.Now);
        }
        if (finding is null) return;
        if (finding.State != (task.Own?.State ?? OriginState.There))
            LogChanged(entry.Model, task.Place.Files.Host, finding.State, finding.Detail);
        inbox.Post(new CoreInput.OriginSeen(entry.ModelId, finding));
    }

    private async Task<OriginSight> LookAsync(
        OriginPlace place, ModelContent content, Pace pace, CancellationToken stopping)
    {
        using var late = new CancellationTokenSource(
            TimeSpan.FromMilliseconds(MaxPeriodsOfALook * pace.PlanMs), clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stopping);
        try
        {
            if (place.Hub is null) return await web.LookAsync(place.Files, content.Metainfo, either.Token);
            var sight = await hubs.LookAsync(place.Hub, content, either.Token);
            if (sight.State is not (OriginState.Gone or OriginState.Unreachable)) return sight;
            // A mirror may serve a hub's file paths without its API.
            var file = await web.LookAsync(place.Files, content.Metainfo, either.Token);
            return file.State == OriginState.There ? file : sight;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return new OriginSight(OriginState.Unreachable);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // Every holder checks the origin, so a reply that stopped this daemon would stop all of them.
            LogUnexpected(place.Files.Host, e);
            return new OriginSight(OriginState.Unreachable);
        }
    }

    [LoggerMessage(2500, LogLevel.Information, "{Model} at its origin {Host}: {State} {Detail}")]
    private partial void LogChanged(string model, string host, OriginState state, string detail);

    [LoggerMessage(2509, LogLevel.Error, "The check of the origin {Host} failed unexpectedly")]
    private partial void LogUnexpected(string host, Exception problem);
}
