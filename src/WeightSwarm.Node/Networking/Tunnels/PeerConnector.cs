using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <inheritdoc cref="IPeerConnector"/>
public sealed class PeerConnector(
    SwarmHandle swarm, GossipStreamTable streams, TunnelTransport transport, TunnelDialer tunnels, Clock clock,
    IHostApplicationLifetime lifetime) : IPeerConnector
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50),
        _maxDirectWait = TimeSpan.FromSeconds(3), _minRetryDelay = TimeSpan.FromSeconds(1),
        _maxRetryDelay = TimeSpan.FromSeconds(16);

    // Peers that have a relayed stream or an attempt at one, and peers that are being connected in the background.
    private readonly ConcurrentDictionary<NodeId, bool> _relayed = new(), _background = new();

    // The delay after the last attempt, for peers whose last attempt failed or ended quickly.
    private readonly ConcurrentDictionary<NodeId, TimeSpan> _retryDelays = new();

    /// <inheritdoc/>
    public async Task<bool> ConnectAsync(NodeId peer, TimeSpan timeout, CancellationToken cancellation)
    {
        if (await IsConnectedAsync(peer, cancellation)) return true;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var addresses = PeerAddressReader.GetGossipAddresses(snapshot, peer);
        var hasRelay = TunnelDialer.GetRoutes(snapshot, peer, forData: false).Count > 0;
        if (addresses.Count == 0 && !hasRelay) return false;
        foreach (var address in addresses) streams.Dial(address, peer);
        var directWait = addresses.Count == 0 ? TimeSpan.Zero : timeout / 2 < _maxDirectWait ? timeout / 2
            : _maxDirectWait;
        using var timer = new PeriodicTimer(_pollInterval, clock.Time);
        for (var waited = TimeSpan.Zero; waited < timeout; waited += _pollInterval)
        {
            if (hasRelay && waited >= directWait) _ = RunExclusiveAsync(_relayed, peer, () => RunRelayedAsync(peer));
            await timer.WaitForNextTickAsync(cancellation);
            if (await IsConnectedAsync(peer, cancellation)) return true;
        }
        return false;
    }

    /// <summary>Starts connecting to a peer, unless that is already in progress.</summary>
    internal void ConnectInBackground(NodeId peer) => _ = RunExclusiveAsync(
        _background, peer, () => ConnectAsync(peer, TunnelTransport.SetupTimeout, lifetime.ApplicationStopping));

    /// <summary>Runs work for a peer unless it is already running. Cancelled when the daemon stops.</summary>
    private static async Task RunExclusiveAsync(
        ConcurrentDictionary<NodeId, bool> running, NodeId peer, Func<Task> work)
    {
        if (!running.TryAdd(peer, true)) return;
        using var registration = new DisposeAction(() => running.TryRemove(peer, out _));
        await work();
    }

    private async Task<bool> IsConnectedAsync(NodeId peer, CancellationToken cancellation)
    {
        if (swarm.Current?.Peers.Any(p => p.Peer == peer) != true) return false;
        // The caller's frames must follow those of the handshake, which the core may still be sending.
        await swarm.FlushAsync(cancellation);
        return true;
    }

    private async Task RunRelayedAsync(NodeId peer)
    {
        var started = clock.Time.GetTimestamp();
        await RunTunnelAsync(peer);
        // Attempts count against the relay's connection rate limit, which this node's own stream needs too.
        if (clock.Time.GetElapsedTime(started) > TunnelTransport.SetupTimeout) _retryDelays.TryRemove(peer, out _);
        else
            await Task.Delay(
                _retryDelays.AddOrUpdate(peer, _minRetryDelay, (_, last) => Backoff.Next(last, _maxRetryDelay)),
                clock.Time, lifetime.ApplicationStopping);
    }

    private async Task RunTunnelAsync(NodeId peer)
    {
        var generation = streams.Generation;
        using var slot = transport.Quota.TryTake(peer);
        using var tunnel = slot is null ? null
            : await tunnels.OpenAsync(
                peer, model: null, TunnelRouting.RelayFirst, relay: null, lifetime.ApplicationStopping);
        // The handshake would give a new network's id to a member of the old one.
        if (tunnel is null || generation != streams.Generation) return;
        var frames = new TunnelFrameStream(tunnel.Stream);
        await streams.RunRelayedAsync(peer, outbound: true, frames, frames);
    }
}
