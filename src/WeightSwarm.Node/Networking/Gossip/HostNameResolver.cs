using System.Collections.Concurrent;
using System.Net.Sockets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Periodically re-resolves DNS names: this node's <c>--announce-host</c>, the names given to <c>network join</c>, and
/// those advertised by members. A member's name is resolved only while that member is not connected.
/// </summary>
public sealed partial class HostNameResolver(
    DaemonOptions options, NodeStore store, SwarmHandle swarm, AdvertisedEndpoints endpoints,
    InterfaceBoundConnector connector, Clock clock, ILogger<HostNameResolver> log)
    : PeriodicLoop(clock)
{
    /// <summary>Maximum number of stored host names of each kind: user-entered and advertised by members.</summary>
    internal const int MaxNames = 8;

    private const int MaxAddressesPerName = 4, DialRetriesPerLookup = 4;
    private const long AloneIntervalMs = 10_000;

    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<HostAndPort, IPEndPoint[]> _addresses = new();
    private SwarmStatus? _previous;
    private long _resolvedMs;

    /// <summary>Stores names that the owner entered, replacing the oldest if there are too many.</summary>
    internal void Remember(NetworkId network, IReadOnlyList<HostAndPort> names)
    {
        if (names.Count == 0) return;
        store.Membership.UpdateHostNames(network, stored => names.Select(name => new PeerHostName(name, null))
            .Concat(stored.Where(n => n.Node is null)).Distinct().Take(MaxNames)
            .Concat(stored.Where(n => n.Node is not null)));
    }

    /// <summary>Resolves a name that the owner entered and dials it. Returns no address if the lookup fails.</summary>
    internal Task<IReadOnlyList<IPEndPoint>> DialAsync(
        NetworkId network, HostAndPort name, CancellationToken cancellation) =>
        ResolveMemberAsync(network, new PeerHostName(name, null), dialNow: true, cancellation);

    /// <summary>Resolves <c>--announce-host</c> if it is a name. On failure, the old addresses stay.</summary>
    internal async Task ResolveAnnouncedHostAsync(CancellationToken cancellation)
    {
        if (endpoints.AnnouncedName is not { } name) return;
        // /etc/hosts often maps a machine's own name to a loopback address.
        var found = await LookUpAsync(name, allowsLoopback: options.IsLoopbackOnly, cancellation);
        if (found.Length > 0 && endpoints.SetAnnouncedAddresses(found))
            LogAnnounced(name.Host, endpoints.AnnouncedAddresses);
    }

    /// <inheritdoc/>
    protected override long IntervalMs => 2_000;

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (swarm.Current is not { } status) return;
        var (network, previous) = (status.Network, _previous);
        _previous = status;
        var isNew = network != previous?.Network;
        if (isNew) _addresses.Clear();
        if (isNew || !ListAnnouncedNames(status).SequenceEqual(ListAnnouncedNames(previous!))) LearnNames(status);

        var intervalMs = DialRetriesPerLookup * swarm.Timings.DialRetryMs;
        if (status.Peers.IsEmpty) intervalMs = Math.Min(intervalMs, AloneIntervalMs);
        if (!isNew && Equals(status.PublicIPv4, previous!.PublicIPv4)
            && Clock.Now.MonotonicMs - _resolvedMs < intervalMs) return;
        _resolvedMs = Clock.Now.MonotonicMs;
        await Task.WhenAll(store.Membership.GetHostNames(network).Where(name => !IsConnected(name, status))
            .Select(name => ResolveMemberAsync(network, name, dialNow: false, stopping))
            .Append(ResolveAnnouncedHostAsync(stopping)));
    }

    private static IEnumerable<PeerHostName> ListAnnouncedNames(SwarmStatus status)
    {
        foreach (var peer in status.Peers)
            if (HostAndPort.Parse(status.Nodes.GetValueOrDefault(peer.Peer)?.HostName ?? "") is { EndPoint: null } name)
                yield return new PeerHostName(name, peer.Peer);
    }

    /// <summary>Saves connected members' host names, to find them again after their gossip records expire.</summary>
    private void LearnNames(SwarmStatus status)
    {
        // A loopback-only daemon looks up no name that its owner did not enter.
        if (options.IsLoopbackOnly) return;
        var (network, announced) = (status.Network, ListAnnouncedNames(status).ToList());
        if (announced.Count == 0 || !announced.Take(MaxNames).Except(store.Membership.GetHostNames(network)).Any())
            return;
        store.Membership.UpdateHostNames(network, stored => stored.Where(n => n.Node is null).Concat(
            announced.Concat(stored.Where(n => n.Node is not null)).DistinctBy(n => n.Node).Take(MaxNames)));
    }

    private bool IsConnected(PeerHostName name, SwarmStatus status) => status.Peers.Any(peer =>
        peer.Peer == name.Node || _addresses.GetValueOrDefault(name.Name, []).Contains(peer.Remote));

    private async Task<IReadOnlyList<IPEndPoint>> ResolveMemberAsync(
        NetworkId network, PeerHostName member, bool dialNow, CancellationToken cancellation)
    {
        var resolved = await LookUpAsync(member.Name, allowsLoopback: member.Node is null, cancellation);
        // Take half of the addresses from each of IPv4 and IPv6, because this node may support only one.
        IPEndPoint[] found = [.. resolved.GroupBy(a => a.AddressFamily).SelectMany(a => a.Take(MaxAddressesPerName / 2))
            .Select(address => new IPEndPoint(address, member.Name.Port))];
        if (found.Length == 0 || swarm.Network != network) return [];
        var before = _addresses.GetValueOrDefault(member.Name, []);
        _addresses[member.Name] = found;
        swarm.Post(new CoreInput.BootstrapRequested(found)
        {
            DialNow = dialNow || found.Except(before).Any(),
            Replaced = [.. before.Except(found)],
        });
        return found;
    }

    private async Task<IPAddress[]> LookUpAsync(HostAndPort name, bool allowsLoopback, CancellationToken cancellation)
    {
        try
        {
            var found = await connector.ResolveAsync(name.Host, cancellation)
                .WaitAsync(_lookupTimeout, Clock.Time, cancellation);
            return [.. found.Where(address => (allowsLoopback || !IPAddress.IsLoopback(address)) &&
                !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any) && !address.IsIPv6LinkLocal)];
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            LogNotResolved(name.Host, e.Message);
            return [];
        }
    }

    [LoggerMessage(1033, LogLevel.Information, "This node's host name {Host} resolves to {Addresses}")]
    private partial void LogAnnounced(string host, IReadOnlyList<IPAddress> addresses);

    [LoggerMessage(1034, LogLevel.Debug, "Could not resolve {Host}: {Problem}")]
    private partial void LogNotResolved(string host, string problem);
}
