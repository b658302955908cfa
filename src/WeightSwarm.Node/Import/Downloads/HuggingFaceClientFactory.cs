using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Creates clients for Hugging Face or a mirror that obey the daemon's network settings.</summary>
internal sealed class HuggingFaceClientFactory(
    DaemonOptions options, HttpServerPorts ports, SwarmHandle swarm, Clock clock)
{
    private const long QuickTimeoutMs = 5_000;

    /// <summary>Returns the model and the server that a request names, without network access.</summary>
    /// <exception cref="CommandException">The name is not a model, or the server is not allowed.</exception>
    public (HuggingFaceModelReference Choice, HuggingFaceConnection Access) Parse(HuggingFaceAddRequest request)
    {
        var choice = HuggingFaceModelReference
            .Parse(request.Model, request.Hub, request.Endpoint, options, ports.Loopback)
            .WithRevision(request.Options.Revision);
        return (choice, new(choice.Hub.ToString(), choice.FilterToken(request.Token), request.Proxy));
    }

    public HuggingFaceClient Create(
        HuggingFaceModelReference choice, HuggingFaceConnection access,
        Func<TimeSpan, CancellationToken, Task>? waitForRateLimit) =>
        new(choice, access.Token, options.WithCallerProxy(access.Proxy), () => swarm.Timings, clock)
        {
            WaitForRateLimit = waitForRateLimit,
        };

    /// <summary>Creates a client that gives each request one short attempt, but waits out a rate limit.</summary>
    public HuggingFaceClient CreateQuick(
        HuggingFaceModelReference choice, HuggingFaceConnection access,
        Func<TimeSpan, CancellationToken, Task> waitForRateLimit) =>
        new(
            choice, access.Token, options.WithCallerProxy(access.Proxy),
            () => swarm.Timings with { OriginStallMs = QuickTimeoutMs }, clock)
        {
            MaxAttempts = 1,
            WaitForRateLimit = waitForRateLimit,
        };
}
