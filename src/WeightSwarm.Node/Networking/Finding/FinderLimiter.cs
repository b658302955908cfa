using Grpc.Core;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>Bounds the calls and the traffic of strangers who ask for models by name. Thread-safe.</summary>
public sealed class FinderLimiter(
    BandwidthLimiter bandwidth, AttachedFileThrottle attached, MonthlyTrafficCounter monthly, NodeStore store,
    Clock clock)
{
    private const int MaxCalls = 16, MaxCallsPerSubnet = 2, MinRate = 8_000, MaxRate = 1_000_000, UploadShares = 4;

    // With the limit on calls in progress, this bounds the calls per second.
    private static readonly TimeSpan _callDelay = TimeSpan.FromMilliseconds(50);

    private readonly ByteRateLimiter _rate = new(clock.Time);
    private readonly List<IpAddressPrefix?> _callers = [];

    /// <summary>Admits a call until the result is disposed.</summary>
    /// <exception cref="RpcException">Too many calls are in progress.</exception>
    internal async Task<IDisposable> EnterAsync(IPAddress caller)
    {
        var subnet = IpAddressPrefix.GetSubnet(caller);
        lock (_callers)
        {
            if (_callers.Count >= MaxCalls || _callers.Count(other => other == subnet) >= MaxCallsPerSubnet)
                throw new RpcException(new Status(StatusCode.ResourceExhausted, "too many calls; try again"));
            _callers.Add(subnet);
        }
        await Task.Delay(_callDelay, clock.Time);
        return new DisposeAction(() =>
        {
            lock (_callers) _callers.Remove(subnet);
        });
    }

    /// <summary>Waits until some bytes may be sent, and counts them as the outsiders' traffic.</summary>
    internal async Task SendAsync(int bytes, bool isAttached, CancellationToken cancellation)
    {
        var limit = bandwidth.GetCurrentDecision().Limits.Up;
        _rate.Rate = limit == 0 ? MaxRate : Math.Clamp(limit / UploadShares, MinRate, MaxRate);
        await _rate.WaitAsync(bytes, TrafficPriority.Medium, cancellation);
        if (isAttached) await attached.WaitToSendAsync(bytes, cancellation);
        else
        {
            store.TrafficHistory.Add(bytes, 0);
            monthly.Add(bytes);
        }
        monthly.AttributeToOutsiders(bytes);
    }
}
