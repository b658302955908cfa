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

/// <summary>Lets the <see cref="BandwidthLimiter"/> measure and limit a torrent engine's traffic.</summary>
internal sealed class TorrentBandwidthConsumer(ITorrentEngine engine) : IBandwidthConsumer
{
    public async Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation)
    {
        var counters = await engine.GetCountersAsync(cancellation);
        return (counters["net.sent_bytes"], counters["net.recv_bytes"]);
    }

    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation) =>
        engine.SetLimitsAsync(limits.Up, limits.Down, cancellation);
}
