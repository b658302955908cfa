using System.Collections.Concurrent;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Creates clients for Hugging Face or a mirror that obey the daemon's network settings.</summary>
public sealed class HubClientFactory(
    DaemonOptions options, HttpServerPorts ports, SwarmHandle swarm, LocalHubFiles localFiles,
    AttachedFileThrottle throttle, OriginRegistry origins, Clock clock)
{
    private const long QuickTimeoutMs = 5_000;

    private readonly ConcurrentDictionary<(string Hub, bool HasToken), HubQuota> _quotas = new();

    /// <summary>Returns the model and the server that a request names, without network access.</summary>
    /// <exception cref="CommandException">The name is not a model, or the server is not allowed.</exception>
    public (HubModelReference Choice, HubConnection Access) Parse(HubAddRequest request)
    {
        var choice = HubModelReference
            .Parse(request.Model, request.Hub, request.Endpoint, options, ports.Loopback)
            .WithRevision(request.Options.Revision);
        return (choice, new(choice.Hub.ToString(), choice.FilterToken(request.Token), request.Proxy));
    }

    /// <summary>Returns a server's request quota. Requests with a token have their own.</summary>
    internal HubQuota GetQuota(HubConnection access) =>
        _quotas.GetOrAdd((access.Hub, access.Token.Length > 0), _ => new(clock));

    /// <summary>Creates a client. Unless a command triggered it, it waits before the rate limit is reached.</summary>
    public HubClient Create(
        HubModelReference choice, HubConnection access,
        Func<TimeSpan, CancellationToken, Task>? waitForRateLimit, AddTrigger trigger = AddTrigger.Command) =>
        new(choice, access.Token, CreateHttpClient(access), () => swarm.Timings, clock)
        {
            WaitForRateLimit = waitForRateLimit,
            Quota = GetQuota(access),
            LocalFiles = localFiles,
            OnInspected = throttle.OnReceivedAsync,
            Pace = trigger == AddTrigger.Command || waitForRateLimit is null ? null : async cancellation =>
            {
                while (TakeRequest(GetQuota(access), trigger) is { Ticks: > 0 } wait)
                    await waitForRateLimit(wait, cancellation);
            },
        };

    /// <summary>Creates a client that gives each request one short attempt, but waits out a rate limit.</summary>
    internal HubClient CreateQuick(
        HubModelReference choice, HubConnection access,
        Func<TimeSpan, CancellationToken, Task> waitForRateLimit) =>
        new(
            choice, access.Token, CreateHttpClient(access),
            () => swarm.Timings with { OriginStallMs = QuickTimeoutMs }, clock)
        {
            MaxAttempts = 1,
            LocalFiles = localFiles,
            Quota = GetQuota(access),
            WaitForRateLimit = waitForRateLimit,
        };

    /// <summary>Creates the connection to a server. One that the owner did not choose counts as an origin.</summary>
    internal RestrictedHttpClient CreateHttpClient(HubConnection access) => access.IsFromCatalogue
        ? origins.CreateClient()
        : HubClient.CreateHttpClient(access.Server, options.WithCallerProxy(access.Proxy));

    private static TimeSpan TakeRequest(HubQuota quota, AddTrigger trigger) =>
        trigger == AddTrigger.History ? quota.TakeForHistory() : quota.Take(trigger == AddTrigger.Backfill);
}
