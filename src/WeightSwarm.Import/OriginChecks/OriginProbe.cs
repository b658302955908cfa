using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>The result of checking whether a model is still available at the URL that it came from.</summary>
/// <param name="State"><see cref="OriginStatus.Unknown"/> if this node may not connect to the origin.</param>
/// <param name="Detail">See <see cref="OriginCheckResult.Detail"/>.</param>
internal readonly record struct OriginProbeResult(OriginStatus State, string Detail = "")
{
    /// <summary>Whether the state holds even if the files' URLs work, as they may for a stranger's upload.</summary>
    public bool IsCertain { get; init; }
}

/// <summary>Compares a catalogued model with what its origin serves now.</summary>
internal sealed partial class OriginProbe(
    IReadOnlyReplicaTable replicas, ModelContentProvider contents, HubOriginProbe hubs, DownloadUrlChecker web,
    Clock clock, ILogger<OriginProbe> log)
{
    // A very slow server must not prevent the other reports from being renewed.
    private const int MaxPeriodsPerProbe = 15;

    /// <summary>Checks a model's download URL; null if this node lacks the hashes to verify the response.</summary>
    public async Task<OriginProbeResult?> ProbeAsync(
        OriginCheckTask task, TimingProfile timings, CancellationToken stopping)
    {
        var (entry, place) = (task.Model.Entry, task.Place);
        // A curator need not store the models that it follows.
        var content = replicas.GetContent(entry.ModelId) ?? (await contents.GetAsync(entry, stopping)).Content;
        if (content is null) return null;
        using var deadline = new CancellationTokenSource(
            TimeSpan.FromMilliseconds(MaxPeriodsPerProbe * timings.PlanMs), clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
        try
        {
            if (place.Hub is null) return await web.ProbeAsync(place.Files, content.Metainfo, linked.Token);
            var result = await hubs.ProbeAsync(place.Hub, task.Model, content, linked.Token);
            if (result.IsCertain || result.State is not (OriginStatus.Gone or OriginStatus.Unreachable)) return result;
            // A mirror may serve a hub's file paths without its API.
            var file = await web.ProbeAsync(place.Files, content.Metainfo, linked.Token);
            return file.State == OriginStatus.There ? file : result;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return new OriginProbeResult(OriginStatus.Unreachable);
        }
        catch (PieceHashesUnavailableException)
        {
            return null;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // Every holder checks the origin, so a reply that stopped this daemon would stop all of them.
            LogUnexpected(place.Files.Host, e);
            return new OriginProbeResult(OriginStatus.Unreachable);
        }
    }

    [LoggerMessage(2509, LogLevel.Error, "Unexpected error while checking whether {Host} still serves a model")]
    private partial void LogUnexpected(string host, Exception problem);
}
