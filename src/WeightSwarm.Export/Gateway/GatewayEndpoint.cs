using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// The public gateway's routes: the Hugging Face API and web seeds. It has its own instance of the endpoint, which
/// knows only the models of the <see cref="GatewayPolicy"/>, has no fallback hub and stores nothing. Thread-safe.
/// </summary>
public sealed class GatewayEndpoint : IDisposable
{
    // A listing is built in memory, and can take megabytes.
    private readonly ConcurrencyLimiter _listings = new(new() { PermitLimit = 16, QueueLimit = 64 });
    private readonly HuggingFaceFallbackProxy _noFallback;
    private readonly HuggingFaceApiEndpoint _api;
    private readonly WebSeedHandler _seeds;
    private readonly GatewayPolicy _policy;
    private readonly GatewayTraffic _traffic;

    /// <summary>Builds the gateway's instance of the endpoint.</summary>
    public GatewayEndpoint(
        GatewayPolicy policy, GatewayFileStreamer streamer, GatewayTraffic traffic, SwarmHandle swarm,
        IReadOnlyReplicaTable table, ModelContentProvider contents, CommitProofProvider proofs, LiveSettings settings,
        AttachmentFetcher attachments, DaemonOptions options, Clock clock)
    {
        (_policy, _traffic) = (policy, traffic);
        _noFallback = new HuggingFaceFallbackProxy(settings, options, clock) { IsForbidden = true };
        var library = new ServedModelLibrary(swarm, table, contents, proofs, attachments, _noFallback)
        {
            SelectModels = policy.SelectModels,
        };
        var files = new ModelFileRequestHandler(streamer) { Disposition = "attachment" };
        var tasks = new InferenceTaskMetadataReader(streamer, table, clock);
        _api = new HuggingFaceApiEndpoint(library, files, tasks, ollama: null, _noFallback);
        _seeds = new WebSeedHandler(policy, library, files, streamer);
    }

    /// <summary>Answers one request. Expected failures become error responses.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        try
        {
            _policy.CheckOpen();
            var parts = HuggingFaceRequestPath.GetSegments(context.Request);
            if (WebSeedHandler.ParseModel(parts) is { } id) await _seeds.HandleAsync(context, id, parts[2..]);
            else if (parts[0] == "api") await ListAsync(context, parts);
            else await _api.RouteAsync(context, parts);
        }
        catch (Exception e) when (e is ModelEndpointException || Disk.IsError(e))
        {
            if (context.Response.HasStarted) context.Abort();
            else await HuggingFaceResponseWriter.WriteErrorAsync(context, ToPublicError(e));
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The visitor disconnected.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listings.Dispose();
        _noFallback.Dispose();
    }

    private async Task ListAsync(HttpContext context, string[] parts)
    {
        using var turn = await _listings.AcquireAsync(cancellationToken: context.RequestAborted);
        if (!turn.IsAcquired) throw ModelEndpointException.Unavailable("this gateway is busy; try again later");
        await _api.RouteAsync(context, parts);
        // The size is known only now. The wait delays the listings that follow.
        if (!HttpMethods.IsHead(context.Request.Method))
            await _traffic.WaitToSendAsync((int)(context.Response.ContentLength ?? 0), CancellationToken.None);
    }

    // The endpoint's advice is for members, and a disk error names local paths.
    private static ModelEndpointException ToPublicError(Exception error) => error switch
    {
        ModelEndpointException { IsUnknownRevision: true } unknown => GatewayPolicy.CreateNotFound(unknown.Code),
        ModelEndpointException expected => expected,
        BadHttpRequestException bad => new(bad.StatusCode, "", bad.Message),
        _ => ModelEndpointException.Unavailable("this gateway cannot read the data now; try again later"),
    };
}
