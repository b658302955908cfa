using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>How fast models move.</summary>
/// <param name="Up">Bytes per second to others.</param>
/// <param name="Down">Bytes per second from them.</param>
internal readonly record struct TrafficRates(long Up, long Down);

/// <summary>How fast models move now, and how much this node has given in all. May be used from any thread.</summary>
internal sealed class Traffic(EngineHost host, NodeStore store, Clock clock) : IDisposable
{
    private const string Sent = "net.sent_payload_bytes", Received = "net.recv_payload_bytes";
    // Two readings this far apart give a rate; older ones say what was, not what is.
    private const long LeastMs = 400, MaxMs = 30_000;

    private readonly SemaphoreSlim _one = new(1, 1);
    private Reading? _earlier;
    private long _kept;

    private sealed record Reading(long Up, long Down, long Ms);

    /// <summary>How fast models move at this moment.</summary>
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
            // Several may look at once: the reading that they share stays until it is old enough for the next.
            if (ms > 4 * LeastMs) _earlier = now;
            return new TrafficRates((now.Up - before.Up) * 1000 / ms, (now.Down - before.Down) * 1000 / ms);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>All that was given, with what is not kept yet.</summary>
    public async Task<Given> GivenAsync(CancellationToken cancellation)
    {
        var sent = (await ReadAsync(cancellation)).Up;
        var kept = store.Given.Get() ?? new Given(0, clock.Now.UnixMs);
        return kept with { Bytes = kept.Bytes + sent - Interlocked.Read(ref _kept) };
    }

    /// <summary>Keeps the sum, so that it outlives the daemon.</summary>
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
