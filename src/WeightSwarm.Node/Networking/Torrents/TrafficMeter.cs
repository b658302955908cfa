using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Upload and download rates of model data, and the rate of relayed data, in bytes per second.</summary>
public readonly record struct TrafficRates(long Up, long Down, long Relayed);

/// <summary>All traffic with other machines since the daemon started, and two of its parts.</summary>
public readonly record struct NodeTraffic(WireBytes All, WireBytes Dht, WireBytes Gossip);

/// <summary>Measures current transfer rates and this node's total traffic. Thread-safe.</summary>
public sealed class TrafficMeter(
    TorrentEngineHost host, BandwidthLimiter bandwidth, AttachedFileThrottle attached, NodeStore store,
    RelayStatistics relay, Clock clock)
{
    private const string Sent = "net.sent_payload_bytes", Received = "net.recv_payload_bytes";

    private static readonly TimeSpan _firstWindow = TimeSpan.FromMilliseconds(400);

    private readonly AsyncLock _rateLock = new();
    private readonly TrafficRateWindow _window = new();
    private long _savedBytes, _hubBytes;

    /// <summary>
    /// Counts bytes downloaded directly from a model hub such as Hugging Face, which the torrent engine does not see.
    /// </summary>
    public void AddHubBytes(long bytes) => Interlocked.Add(ref _hubBytes, bytes);

    /// <summary>Returns the recent transfer rates, waiting for a second sample if necessary.</summary>
    public async Task<TrafficRates> GetRatesAsync(CancellationToken cancellation)
    {
        using var locked = await _rateLock.EnterAsync(cancellation);
        while (true)
        {
            if (_window.Add(await ReadAsync(cancellation)) is { } rates) return rates;
            await Task.Delay(_firstWindow, clock.Time, cancellation);
        }
    }

    /// <summary>Returns all traffic since the daemon started, whether or not the limits cover it.</summary>
    public async Task<NodeTraffic> GetSinceStartAsync(CancellationToken cancellation)
    {
        await bandwidth.CountTrafficAsync(cancellation);
        var (engines, sockets) = (bandwidth.Engines.GetTotals(), MeteredSocket.GetTotals());
        return new NodeTraffic(engines.All.Add(sockets.All), engines.Dht, sockets.Gossip);
    }

    /// <summary>Returns the total upload, including bytes not yet saved.</summary>
    public async Task<UploadTotal> GetTotalUploadAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var saved = store.Values.UploadTotal.Get() ?? new UploadTotal(0, clock.Now.UnixMs);
        return saved with { Bytes = saved.Bytes + sent - Interlocked.Read(ref _savedBytes) };
    }

    /// <summary>Saves the total upload so that it survives a restart.</summary>
    internal async Task SaveAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var saved = store.Values.UploadTotal.Get();
        if (saved is not null && sent == _savedBytes) return;
        saved ??= new UploadTotal(0, clock.Now.UnixMs);
        store.Values.UploadTotal.Save(saved with { Bytes = saved.Bytes + sent - _savedBytes });
        Interlocked.Exchange(ref _savedBytes, sent);
    }

    private async Task<ByteCountSample> ReadAsync(CancellationToken cancellation)
    {
        var counters = await host.Engine.GetCountersAsync(cancellation);
        return new ByteCountSample(
            counters.GetValueOrDefault(Sent) + attached.Bytes.Up,
            counters.GetValueOrDefault(Received) + attached.Bytes.Down + Interlocked.Read(ref _hubBytes),
            relay.Bytes, clock.Now.MonotonicMs);
    }
}
