using System.Collections.Concurrent;
using System.Net.Sockets;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Periodically re-resolves DNS names: this node's <c>--announce-host</c>, the names given to <c>network join</c>, and
/// those advertised by members. A member's name is resolved only while that member is not connected.
/// </summary>
internal sealed partial class HostNameResolver(
    DaemonOptions options, NodeStore store, SwarmHandle swarm, AdvertisedEndpoints endpoints,
    NetworkMembershipService membership, InterfaceBoundConnector connector, Clock clock,
    ILogger<HostNameResolver> log)
    : BackgroundLoop
{
    /// <summary>Maximum number of stored host names of each kind: user-entered and advertised by members.</summary>
    public const int MaxNames = 8;

    private const int MaxAddressesPerName = 4, DialRetriesPerLookup = 4;
    private const long AloneIntervalMs = 10_000;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2), _lookupTimeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<HostAndPort, IPEndPoint[]> _addresses = new();

    private sealed record Peer(NodeId Node, IPEndPoint Remote, string HostName);

    private sealed record ResolverInputs(NetworkId Network, IPAddress? Observed, long IntervalMs, List<Peer> Peers);

    /// <summary>Stores names that the owner entered, replacing the oldest if there are too many.</summary>
    public void Remember(NetworkId network, IReadOnlyList<HostAndPort> names)
    {
        if (names.Count == 0) return;
        store.Membership.UpdateHostNames(network, stored => names.Select(name => new PeerHostName(name, null))
            .Concat(stored.Where(n => n.Node is null)).Distinct().Take(MaxNames)
            .Concat(stored.Where(n => n.Node is not null)));
    }

    /// <summary>Resolves a name that the owner entered and dials it. Returns no address if the lookup fails.</summary>
    public Task<IReadOnlyList<IPEndPoint>> DialAsync(
        NetworkId network, HostAndPort name, CancellationToken cancellation) =>
        ResolveMemberAsync(network, new PeerHostName(name, null), dialNow: true, cancellation);

    /// <summary>Resolves <c>--announce-host</c> if it is a name. On failure, the old addresses stay.</summary>
    public async Task ResolveAnnouncedHostAsync(CancellationToken cancellation)
    {
        if (endpoints.AnnouncedName is not { } name) return;
        // /etc/hosts often maps a machine's own name to a loopback address.
        var found = await LookUpAsync(name, allowsLoopback: options.IsLoopbackOnly, cancellation);
        if (found.Length == 0 || !endpoints.SetAnnouncedAddresses(found)) return;
        LogAnnounced(name.Host, endpoints.AnnouncedAddresses);
        membership.RefreshDescription();
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var (resolvedMs, previous) = (0L, (ResolverInputs?)null);
        for (; ; await clock.WaitForPollAsync(_pollInterval, stopping))
        {
            if (await swarm.QueryAsync(TakeSnapshot, stopping) is not { } now) continue;
            if (now.Network != previous?.Network) _addresses.Clear();
            if (now.Network != previous?.Network || !now.Peers.SequenceEqual(previous.Peers)) LearnNames(now);
            var isDue = now.Network != previous?.Network || !Equals(now.Observed, previous.Observed) ||
                clock.Now.MonotonicMs - resolvedMs >= now.IntervalMs;
            previous = now;
            if (!isDue) continue;
            resolvedMs = clock.Now.MonotonicMs;
            await Task.WhenAll(store.Membership.GetHostNames(now.Network).Where(name => !IsConnected(name, now))
                .Select(name => ResolveMemberAsync(now.Network, name, dialNow: false, stopping))
                .Append(ResolveAnnouncedHostAsync(stopping)));
        }
    }

    private static ResolverInputs? TakeSnapshot(SwarmCore? core)
    {
        if (core is null) return null;
        List<Peer> peers = [.. core.Peers.Select(
            peer => new Peer(peer.Peer, peer.Remote, core.Nodes.GetValueOrDefault(peer.Peer)?.HostName ?? ""))];
        var intervalMs = DialRetriesPerLookup * (core.Charter?.Policy.Timings ?? TimingProfile.Real).DialRetryMs;
        if (peers.Count == 0) intervalMs = Math.Min(intervalMs, AloneIntervalMs);
        return new ResolverInputs(core.Network, core.PublicIPv4, intervalMs, peers);
    }

    /// <summary>Saves connected members' host names, to find them again after their gossip records expire.</summary>
    private void LearnNames(ResolverInputs now)
    {
        // A loopback-only daemon looks up no name that its owner did not enter.
        if (options.IsLoopbackOnly) return;
        List<PeerHostName> announced = [];
        foreach (var peer in now.Peers)
            if (HostAndPort.Parse(peer.HostName) is { EndPoint: null } name)
                announced.Add(new PeerHostName(name, peer.Node));
        if (announced.Count == 0 || !announced.Take(MaxNames).Except(store.Membership.GetHostNames(now.Network)).Any())
            return;
        try
        {
            store.Membership.UpdateHostNames(now.Network, stored => stored.Where(n => n.Node is null).Concat(
                announced.Concat(stored.Where(n => n.Node is not null)).DistinctBy(n => n.Node).Take(MaxNames)));
        }
        catch (NodeStoreException e)
        {
            LogNotSaved(e.Message);
        }
    }

    private bool IsConnected(PeerHostName name, ResolverInputs now) => now.Peers.Exists(peer =>
        peer.Node == name.Node || _addresses.GetValueOrDefault(name.Name, []).Contains(peer.Remote));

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
                .WaitAsync(_lookupTimeout, clock.Time, cancellation);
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

    [LoggerMessage(1035, LogLevel.Warning, "Could not save the host names of members: {Problem}")]
    private partial void LogNotSaved(string problem);
}
