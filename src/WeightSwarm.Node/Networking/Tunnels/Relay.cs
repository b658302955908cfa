using System.Collections.Concurrent;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Forwards encrypted traffic between two members that cannot reach each other. Both connect to this node, so it never
/// dials on another's behalf. Obeys its own rate limit and its share of the node's rate limits. Thread-safe.
/// </summary>
internal sealed class Relay(
    TunnelTransport transport, TunnelRendezvous rendezvous, RelayedModelPolicy policy,
    BandwidthLimiter bandwidth, RelayStatistics statistics, Clock clock) : IBandwidthConsumer
{
    private const int MaxCircuitsPerMember = 32;

    // A circuit has two connections, and half of the gossip port's connections are kept for gossip.
    private readonly TunnelQuota _quota = new(FileDescriptorBudget.Current.GossipConnections / 4, MaxCircuitsPerMember);
    private readonly ConcurrentDictionary<Circuit, bool> _circuits = new();
    private readonly ByteRateLimiter _limiter = new(clock.Time);
    private readonly AsyncLock _joinLock = new();
    private readonly Lock _rateLock = new();
    private IDisposable? _bandwidthShare;
    private (int Own, RateLimits Share) _limits;

    /// <summary>
    /// Forwards bytes between the caller and the target until either disconnects. <paramref name="model"/> is the model
    /// whose data they transfer, or null for a gossip stream. Returns the reason if the request is rejected, otherwise
    /// null.
    /// </summary>
    public async Task<string?> RunAsync(
        TunnelConnection caller, NodeId target, Hash256? model, CancellationToken cancellation)
    {
        if (target == caller.Peer || !await transport.IsMemberAsync(target, cancellation))
            return "the target is not another member";
        if (policy.IsBlocked(caller.Peer)) return "this relay blocks the caller";
        if (!statistics.IsOffered) return "this node does not relay";
        using var slot = _quota.TryTake(caller.Peer);
        if (slot is null) return "this relay is full";
        if (await policy.GetPriorityAsync(model, cancellation) is not { } priority)
            return "this relay's owner declines the model";
        using var end = TunnelTransport.CreateSetupTimeout(cancellation);
        using var callee = await rendezvous.CallAsync(target, end.Token);
        var circuit = new Circuit(caller.Peer, target, model, end) { Priority = priority };
        await caller.Stream.WriteMessageAsync(new RelayReply(), end.Token);
        end.CancelAfter(Timeout.InfiniteTimeSpan);
        try
        {
            _circuits[circuit] = true;
            await OnCircuitsChangedAsync();
            await StreamSplice.RunAsync(
                caller.Stream, callee.Stream, (bytes, token) => ForwardAsync(circuit, bytes, token), end.Token);
        }
        finally
        {
            _circuits.TryRemove(circuit, out _);
            await OnCircuitsChangedAsync();
        }
        return null;
    }

    /// <summary>
    /// Applies the relay's own limit (bytes per second; 0 means unlimited), updates the priority of each relayed
    /// connection, and closes those that are no longer allowed.
    /// </summary>
    public async Task ReviewAsync(bool isOffered, int rate, CancellationToken cancellation)
    {
        statistics.IsOffered = isOffered;
        ChangeLimits(limits => limits with { Own = rate });
        if (_circuits.IsEmpty) return;
        foreach (var circuits in _circuits.Keys.GroupBy(circuit => circuit.Model))
        {
            var priority = isOffered ? await policy.GetPriorityAsync(circuits.Key, cancellation) : null;
            foreach (var circuit in circuits)
                if (priority is { } allowed && transport.IsMember(circuit.Caller) && transport.IsMember(circuit.Target)
                    && !policy.IsBlocked(circuit.Caller))
                    circuit.Priority = allowed;
                else
                    circuit.Close();
        }
    }

    public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation)
    {
        var bytes = statistics.Bytes;
        return Task.FromResult((bytes, bytes));
    }

    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
    {
        ChangeLimits(current => current with { Share = limits });
        return Task.CompletedTask;
    }

    private async Task ForwardAsync(Circuit circuit, int bytes, CancellationToken cancellation)
    {
        await _limiter.WaitAsync(bytes, circuit.Priority, cancellation);
        statistics.AddBytes(bytes);
    }

    /// <summary>Keeps the relay registered with the bandwidth limiter only while it has open connections.</summary>
    private async Task OnCircuitsChangedAsync()
    {
        using var locked = await _joinLock.EnterAsync(CancellationToken.None);
        statistics.Circuits = _circuits.Count;
        if (!_circuits.IsEmpty) _bandwidthShare ??= await bandwidth.JoinAsync(this, CancellationToken.None);
        else
        {
            _bandwidthShare?.Dispose();
            _bandwidthShare = null;
            ChangeLimits(limits => limits with { Share = default });
        }
    }

    private void ChangeLimits(Func<(int Own, RateLimits Share), (int Own, RateLimits Share)> change)
    {
        lock (_rateLock)
        {
            _limits = change(_limits);
            _limiter.Rate = RateLimitAllocator.Lowest(_limits.Own, _limits.Share.Up, _limits.Share.Down);
        }
    }

    private sealed class Circuit(NodeId caller, NodeId target, Hash256? model, CancellationTokenSource end)
    {
        public NodeId Caller => caller;
        public NodeId Target => target;

        public Hash256? Model => model;
        public TrafficPriority Priority { get; set; }

        public void Close()
        {
            try
            {
                end.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The circuit ended during the review.
            }
        }
    }
}
