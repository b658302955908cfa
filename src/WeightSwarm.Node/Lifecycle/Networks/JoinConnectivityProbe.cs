using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>The addresses and DNS names at which a joining node looks for members.</summary>
public sealed record BootstrapTargets(
    NetworkId Network, IReadOnlyList<IPEndPoint> Addresses, IReadOnlyList<HostAndPort> Names);

/// <summary>Dials the addresses given to <c>network join</c>, and reports whether any member is connected.</summary>
public sealed class JoinConnectivityProbe(
    DaemonOptions options, SwarmHandle swarm, HostNameResolver names, AdvertisedEndpoints endpoints, Clock clock)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5), _pollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Dials the targets, and waits up to 5 s until a member is connected or all dials have failed.</summary>
    public async Task<JoinOutcome> RunAsync(BootstrapTargets targets, CancellationToken cancellation)
    {
        var started = clock.Time.GetTimestamp();
        swarm.Post(new CoreInput.BootstrapRequested(targets.Addresses) { DialNow = true });
        var lookups = targets.Names.ToDictionary(
            name => name, name => names.DialAsync(targets.Network, name, cancellation));
        while (true)
        {
            var isResolving = lookups.Values.Any(lookup => !lookup.IsCompleted);
            List<IPEndPoint> addresses = [.. targets.Addresses, .. lookups.Values.SelectMany(GetAddresses)];
            var (reached, isDialling) = await swarm.QueryAsync(
                core => core is null ? (false, false) : (core.Peers.Any(), addresses.Exists(core.IsDialling)),
                cancellation);
            if (reached || (!isResolving && !isDialling) || clock.Time.GetElapsedTime(started) >= _timeout)
                return new JoinOutcome
                {
                    Reached = reached,
                    Tried = { targets.Names.Select(name => $"{name}"), targets.Addresses.Select(a => $"{a}") },
                    Advice = { reached ? [] : Explain(targets, lookups) },
                };
            await Task.Delay(_pollInterval, clock.Time, cancellation);
        }
    }

    private static IReadOnlyList<IPEndPoint> GetAddresses(Task<IReadOnlyList<IPEndPoint>> lookup) =>
        lookup.IsCompletedSuccessfully ? lookup.Result : [];

    private List<string> Explain(
        BootstrapTargets targets, Dictionary<HostAndPort, Task<IReadOnlyList<IPEndPoint>>> lookups)
    {
        const string Start = "No other node has been reached yet";
        if (options.IsBound && BoundInterfaceFinder.Find(options) is null)
            return [$"{Start}, because this daemon is bound to {options.ListenText}, which is missing or down."];
        List<string> tried =
        [
            .. lookups.Select(lookup => GetAddresses(lookup.Value) is { Count: > 0 } found
                ? $"{lookup.Key} ({string.Join(", ", found.Select(a => a.Address))})"
                : $"{lookup.Key} (the name does not resolve)"),
            .. targets.Addresses.Select(address => $"{address}"),
        ];
        var port = targets.Names.Select(name => name.Port).Concat(targets.Addresses.Select(a => a.Port))
            .FirstOrDefault(DaemonOptions.DefaultGossipPort);
        return
        [
            $"{Start}: " + (tried.Count == 0 ? "the invite contains no address" : $"tried {string.Join(", ", tried)}") +
                $". The daemon keeps trying{(options.IsLoopbackOnly ? "" : ", also through the DHT")}; " +
                "`weightswarm status` shows the result.",
            "At least one node of the network must be running and reachable. The sender of the invite can forward " +
                $"TCP port {port} and their BitTorrent port (by default {DaemonOptions.DefaultTorrentPort}, TCP and " +
                $"UDP) on their router; you then join again with `--at THEIR-PUBLIC-ADDRESS:{port}`.",
            $"Alternatively, forward {InviteBuilder.DescribeForwarding(endpoints)} to this machine, and have the " +
                "sender of the invite join again with " +
                $"`--at YOUR-PUBLIC-ADDRESS:{endpoints.OutsidePorts.Gossip}`.",
        ];
    }
}
