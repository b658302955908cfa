using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Counts the files of attached commits on every transport, and holds them to one share of the rate limits. It has that
/// share only while files are moving, so that an idle node does not measure it every second. Thread-safe.
/// </summary>
/// <param name="join">See <see cref="BandwidthLimiter.JoinAsync(IBandwidthConsumer, CancellationToken)"/>.</param>
/// <param name="time">The clock.</param>
public sealed class AttachedFileThrottle(
    Func<IBandwidthConsumer, CancellationToken, Task<IDisposable>> join, TimeProvider time) : IBandwidthConsumer
{
    private const int MinChunkBytes = 1024;

    private static readonly TimeSpan _turn = TimeSpan.FromMilliseconds(250), _maxWait = TimeSpan.FromSeconds(3),
        _idleTimeout = TimeSpan.FromSeconds(5);

    private readonly Direction _up = new(time), _down = new(time);
    private readonly AsyncLock _joining = new();
    private bool _hasShare, _wasUsed;

    /// <summary>The bytes sent and received since the daemon started.</summary>
    internal (long Up, long Down) Bytes => (_up.Bytes, _down.Bytes);

    /// <summary>The largest chunk to ask a peer for, in bytes.</summary>
    internal int MaxRequestBytes => _down.MaxChunkBytes;

    /// <summary>Counts a received block, and returns when the limit allows the next one to be read.</summary>
    public async Task OnReceivedAsync(int bytes, CancellationToken cancellation)
    {
        try
        {
            while (bytes > 0) bytes -= await TakeAsync(_down, bytes, cancellation);
        }
        finally
        {
            // The rest of the block has arrived too.
            _down.Count(bytes);
        }
    }

    /// <summary>Waits until a whole block may be sent, and counts it.</summary>
    internal async Task WaitToSendAsync(int bytes, CancellationToken cancellation)
    {
        while (bytes > 0) bytes -= await TakeAsync(_up, bytes, cancellation);
    }

    /// <summary>
    /// Returns and counts the bytes that may be sent, from 1 to <paramref name="maxBytes"/>. It takes at most about
    /// three seconds under any limit and load, because a peer waits only ten for a chunk.
    /// </summary>
    internal Task<int> TakeChunkAsync(int maxBytes) => TakeAsync(_up, maxBytes, CancellationToken.None);

    /// <inheritdoc/>
    public Task<(long Up, long Down)> GetByteCountsAsync(CancellationToken cancellation) => Task.FromResult(Bytes);

    /// <inheritdoc/>
    public Task SetLimitsAsync(RateLimits limits, CancellationToken cancellation)
    {
        (_up.Bucket.Rate, _down.Bucket.Rate) = (limits.Up, limits.Down);
        return Task.CompletedTask;
    }

    private async Task<int> TakeAsync(Direction direction, int maxBytes, CancellationToken cancellation)
    {
        using (await _joining.EnterAsync(cancellation))
        {
            _wasUsed = true;
            if (!_hasShare)
            {
                // The limiter takes a new consumer to be unlimited, and reports only changes.
                await SetLimitsAsync(default, cancellation);
                _ = LeaveWhenIdleAsync(await join(this, cancellation));
                _hasShare = true;
            }
        }
        return await direction.TakeAsync(maxBytes, cancellation);
    }

    private async Task LeaveWhenIdleAsync(IDisposable share)
    {
        while (true)
        {
            await Task.Delay(_idleTimeout, time);
            using var locked = await _joining.EnterAsync(CancellationToken.None);
            if (!_wasUsed)
            {
                _hasShare = false;
                share.Dispose();
                return;
            }
            _wasUsed = false;
        }
    }

    /// <summary>Lets the transfers in one direction take turns.</summary>
    private sealed class Direction(TimeProvider time)
    {
        private readonly AsyncLock _turns = new();
        private long _bytes;

        public ByteRateLimiter Bucket { get; } = new(time);

        public long Bytes => Interlocked.Read(ref _bytes);

        // Heartbeats queue behind a chunk, so it must not occupy a slow line for long.
        public int MaxChunkBytes => Bucket.Rate is > 0 and var rate ? Math.Max(MinChunkBytes, rate / 2) : int.MaxValue;

        public void Count(int bytes) => Interlocked.Add(ref _bytes, bytes);

        public async Task<int> TakeAsync(int maxBytes, CancellationToken cancellation)
        {
            var started = time.GetTimestamp();
            using var turn = await _turns.EnterAsync(cancellation);
            var wanted = Math.Min(maxBytes, MaxChunkBytes);
            var taken = Bucket.TakeUpTo(wanted);
            if (taken < wanted && time.GetElapsedTime(started) < _maxWait)
            {
                var refill = TimeSpan.FromMilliseconds(1 + (wanted - taken) * 1000L / Math.Max(1, Bucket.Rate));
                await Task.Delay(refill < _turn ? refill : _turn, time, cancellation);
                taken += Bucket.TakeUpTo(wanted - taken);
            }
            // An empty chunk would end the transfer.
            taken = Math.Max(1, taken);
            Count(taken);
            return taken;
        }
    }
}
