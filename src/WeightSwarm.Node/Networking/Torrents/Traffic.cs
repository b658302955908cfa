using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Transfer rates of model data.</summary>
/// <param name="Up">Upload rate in bytes per second.</param>
/// <param name="Down">Download rate in bytes per second.</param>
internal readonly record struct TrafficRates(long Up, long Down);

/// <summary>Measures current transfer rates and this node's total upload. Thread-safe.</summary>
internal sealed class Traffic(EngineHost host, NodeStore store, Clock clock) : IDisposable
{
    private const string Sent = "net.sent_payload_bytes", Received = "net.recv_payload_bytes";
    // Range of intervals between two readings that gives a meaningful current rate.
    private const long LeastMs = 400, MaxMs = 30_000;

    private readonly SemaphoreSlim _one = new(1, 1);
    private Reading? _earlier;
    private long _kept;

    private sealed record Reading(long Up, long Down, long Ms);

    /// <summary>Returns the current transfer rates.</summary>
    public async Task<TrafficRates> NowAsync(CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            var now = await ReadAsync(cancellation);
            if (_earlier is null || now.Ms - _earlier.Ms > MaxMs)
            {
                _earlier = now;
                await Task.Delay(TimeSpan.FromMilliseconds(LeastMs), clock.Time, cancellation);
                now = await ReadAsync(cancellation);
            }
            var (before, ms) = (_earlier, Math.Max(1, now.Ms - _earlier.Ms));
            // Concurrent callers share the earlier reading, so replace it only once it is old enough.
            if (ms > 4 * LeastMs) _earlier = now;
            return new TrafficRates((now.Up - before.Up) * 1000 / ms, (now.Down - before.Down) * 1000 / ms);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Returns the total upload, including bytes not yet saved.</summary>
    public async Task<Given> GivenAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var kept = store.Given.Get() ?? new Given(0, clock.Now.UnixMs);
        return kept with { Bytes = kept.Bytes + sent - Interlocked.Read(ref _kept) };
    }

    /// <summary>Saves the total upload so that it survives a restart.</summary>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var kept = store.Given.Get();
        if (kept is not null && sent == _kept) return;
        kept ??= new Given(0, clock.Now.UnixMs);
        store.Given.Save(kept with { Bytes = kept.Bytes + sent - _kept });
        Interlocked.Exchange(ref _kept, sent);
    }

    /// <inheritdoc/>
    public void Dispose() => _one.Dispose();

    private async Task<Reading> ReadAsync(CancellationToken cancellation)
    {
        var counters = await host.Engine.GetCountersAsync(cancellation);
        return new Reading(
            counters.GetValueOrDefault(Sent), counters.GetValueOrDefault(Received), clock.Now.MonotonicMs);
    }
}
