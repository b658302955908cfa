using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Upload and download rates of model data, and the rate of relayed data, in bytes per second.</summary>
internal readonly record struct TrafficRates(long Up, long Down, long Relayed);

/// <summary>Measures current transfer rates and this node's total upload. Thread-safe.</summary>
internal sealed class TrafficMeter(TorrentEngineHost host, NodeStore store, RelayStatistics relay, Clock clock)
    : IDisposable
{
    private const string Sent = "net.sent_payload_bytes", Received = "net.recv_payload_bytes";
    // Range of intervals between two readings that gives a meaningful current rate.
    private const long MinMs = 400, MaxMs = 30_000;

    private readonly SemaphoreSlim _rateLock = new(1, 1);
    private ByteCountSample? _earlier;
    private long _savedBytes, _hubBytes;

    private sealed record ByteCountSample(long Up, long Down, long Relayed, long Ms);

    /// <summary>
    /// Counts bytes downloaded directly from a model hub such as Hugging Face, which the torrent engine does not see.
    /// </summary>
    public void AddHubBytes(long bytes) => Interlocked.Add(ref _hubBytes, bytes);

    public async Task<TrafficRates> GetRatesAsync(CancellationToken cancellation)
    {
        await _rateLock.WaitAsync(cancellation);
        try
        {
            var now = await ReadAsync(cancellation);
            if (_earlier is null || now.Ms - _earlier.Ms > MaxMs)
            {
                _earlier = now;
                await Task.Delay(TimeSpan.FromMilliseconds(MinMs), clock.Time, cancellation);
                now = await ReadAsync(cancellation);
            }
            var (before, ms) = (_earlier, Math.Max(1, now.Ms - _earlier.Ms));
            // Concurrent callers share the earlier reading, so replace it only once it is old enough.
            if (ms > 4 * MinMs) _earlier = now;
            return new TrafficRates(
                (now.Up - before.Up) * 1000 / ms, (now.Down - before.Down) * 1000 / ms,
                (now.Relayed - before.Relayed) * 1000 / ms);
        }
        finally
        {
            _rateLock.Release();
        }
    }

    /// <summary>Returns the total upload, including bytes not yet saved.</summary>
    public async Task<UploadTotal> GetTotalUploadAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var saved = store.UploadTotal.Get() ?? new UploadTotal(0, clock.Now.UnixMs);
        return saved with { Bytes = saved.Bytes + sent - Interlocked.Read(ref _savedBytes) };
    }

    /// <summary>Saves the total upload so that it survives a restart.</summary>
    public async Task SaveAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var saved = store.UploadTotal.Get();
        if (saved is not null && sent == _savedBytes) return;
        saved ??= new UploadTotal(0, clock.Now.UnixMs);
        store.UploadTotal.Save(saved with { Bytes = saved.Bytes + sent - _savedBytes });
        Interlocked.Exchange(ref _savedBytes, sent);
    }

    public void Dispose() => _rateLock.Dispose();

    private async Task<ByteCountSample> ReadAsync(CancellationToken cancellation)
    {
        var counters = await host.Engine.GetCountersAsync(cancellation);
        return new ByteCountSample(
            counters.GetValueOrDefault(Sent), counters.GetValueOrDefault(Received) + Interlocked.Read(ref _hubBytes),
            relay.Bytes, clock.Now.MonotonicMs);
    }
}
