using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Something that transfers data and gets a share of the owner's rate limits.</summary>
public interface IBandwidthConsumer
{
    /// <summary>Returns the bytes sent and received since the consumer was created.</summary>
    Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation);

    /// <summary>Sets the consumer's limits, in bytes per second; 0 means unlimited.</summary>
    Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation);
}

/// <summary>A consumer whose traffic is all for outsiders. At most one joins, and it never leaves.</summary>
public interface IOutsiderConsumer : IBandwidthConsumer
{
    /// <summary>The bytes sent since the consumer was created.</summary>
    long SentBytes { get; }

    /// <summary>The bytes received since the consumer was created.</summary>
    long ReceivedBytes { get; }

    /// <summary>Sets the outsiders' limits, which apply in addition to the consumer's own; 0 means unlimited.</summary>
    void Restrict(RateLimits spare);
}

/// <summary>Lets the <see cref="BandwidthLimiter"/> measure and limit a torrent engine's traffic.</summary>
internal sealed class TorrentBandwidthConsumer(ITorrentEngine engine, EngineTraffic traffic) : IBandwidthConsumer
{
    public async Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation)
    {
        var counters = await engine.GetCountersAsync(cancellation);
        traffic.Update(engine, counters);
        return (counters["net.sent_bytes"], counters["net.recv_bytes"]);
    }

    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation) =>
        engine.SetLimitsAsync(limits.Up, limits.Down, cancellation);
}
