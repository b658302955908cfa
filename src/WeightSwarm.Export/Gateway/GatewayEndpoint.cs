using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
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
    private static readonly byte[] _robots = [.. "User-agent: *\nDisallow: /\n"u8];

    // A listing is built in memory, and can take megabytes.
    private readonly ConcurrencyLimiter _listings = new(new() { PermitLimit = 16, QueueLimit = 64 });
    private readonly HubFallbackProxy _noFallback;
    private readonly HubApiEndpoint _api;
    private readonly WebSeedHandler _seeds;
    private readonly GatewayPolicy _policy;
    private readonly GatewayTraffic _traffic;
    private readonly VisitorLimiter _visitors;
    private ulong _refusedAtLimit, _refusedWithoutData;

    /// <summary>Builds the gateway's instance of the endpoint.</summary>
    public GatewayEndpoint(
        GatewayPolicy policy, GatewayFileSource source, GatewayTraffic traffic, SwarmHandle swarm,
        IReadOnlyReplicaTable table, ModelContentProvider contents, CommitProofProvider proofs, LiveSettings settings,
        AttachmentFetcher attachments, VisitorLimiter visitors, DaemonOptions options, ContentAddressedStore store,
        Clock clock)
    {
        (_policy, _traffic, _visitors) = (policy, traffic, visitors);
        _noFallback = new HubFallbackProxy(settings, options, clock) { IsForbidden = true };
        var library = new ServedModelLibrary(swarm, table, contents, proofs, attachments, _noFallback, store, clock)
        {
            SelectModels = policy.SelectModels,
        };
        var streamer = new VerifiedFileStreamer(source, proofs, table, clock)
        {
            Limiter = new VisitorSendLimiter(traffic, policy),
        };
        var files = new ModelFileRequestHandler(streamer) { Disposition = "attachment" };
        var tasks = new InferenceTaskMetadataReader(streamer, clock);
        _api = new HubApiEndpoint(library, files, tasks, ollama: null, _noFallback, hubs: null);
        _seeds = new WebSeedHandler(policy, library, files, streamer);
    }

    /// <summary>Answers one request. Expected failures become error responses.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        var isAdmitted = false;
        try
        {
            var parts = HubRequestPath.GetSegments(context.Request);
            // Crawlers take a refusal of this file for permission.
            if (parts is ["robots.txt"])
            {
                await HubResponseWriter.WriteBytesAsync(context, "text/plain", _robots);
                return;
            }
            _policy.CheckOpen();
            using var place = _visitors.Enter(context);
            var isListing = parts is ["api", ..] or ["seed"];
            using var turn = isListing ? await _listings.AcquireAsync(1, context.RequestAborted) : null;
            if (turn is { IsAcquired: false })
                throw ModelEndpointException.Temporary("this gateway is busy; try again later");
            isAdmitted = true;
            await RouteAsync(context, parts);
            // A listing's size is known only now. The wait delays those that follow.
            if (isListing && !HttpMethods.IsHead(context.Request.Method))
                await _traffic.WaitToSendAsync((int)(context.Response.ContentLength ?? 0), CancellationToken.None);
        }
        catch (Exception e) when (e is ModelEndpointException || Disk.IsError(e))
        {
            // Any other error in a running response means that the visitor has left.
            var (error, isOurs) = (ToPublicError(e), e is ModelEndpointException || !context.Response.HasStarted);
            if (isOurs && error.IsUnavailable)
                Interlocked.Increment(ref isAdmitted && _policy.IsOpen ? ref _refusedWithoutData : ref _refusedAtLimit);
            await HubResponseWriter.WriteErrorAsync(context, error);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The visitor disconnected.
        }
    }

    /// <summary>Returns the gateway's current load, and its totals since the daemon started.</summary>
    public V1.GatewayInfo GetStatus()
    {
        var (visitors, requests) = _visitors.Count();
        return new V1.GatewayInfo
        {
            Visitors = (uint)visitors,
            Requests = (uint)requests,
            SentBytes = (ulong)_traffic.SentBytes,
            FetchedBytes = (ulong)_traffic.ReceivedBytes,
            RefusedAtLimit = Interlocked.Read(ref _refusedAtLimit),
            RefusedWithoutData = Interlocked.Read(ref _refusedWithoutData),
            ShareUsedUntilMs = (ulong)(_policy.ShareUsedUntil?.ToUnixTimeMilliseconds() ?? 0),
        };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listings.Dispose();
        _noFallback.Dispose();
    }

    private Task RouteAsync(HttpContext context, string[] parts)
    {
        if (parts is ["seed"]) return _seeds.ListAsync(context);
        return WebSeedHandler.ParseModel(parts) is { } id
            ? _seeds.HandleAsync(context, id, parts[2..]) : _api.RouteAsync(context, parts);
    }

    // The endpoint's advice is for members, and a disk error names local paths.
    private static ModelEndpointException ToPublicError(Exception error) => error switch
    {
        ModelEndpointException { IsUnknownRevision: true } unknown => GatewayPolicy.CreateNotFound(unknown.Code),
        ModelEndpointException expected => expected,
        BadHttpRequestException bad => new(bad.StatusCode, "", bad.Message),
        _ => ModelEndpointException.Temporary("this gateway cannot read the data now; try again later"),
    };
}
