namespace WeightSwarm.Torrent;

/// <summary>
/// Memory limits that control when a torrent saved on disk (<see cref="OnDiskMetainfo"/>) is loaded into libtorrent and
/// unloaded again. A loaded torrent is estimated to use about 80 bytes per piece. Immutable.
/// </summary>
public sealed record TorrentMemoryLimits
{
    /// <summary>If all torrents together need at most this much memory, they all stay loaded in libtorrent.</summary>
    public long KeepAllBytes { get; init; } = 8 << 20;

    /// <summary>The memory use above which idle torrents are unloaded sooner; see <see cref="IdleTimeout"/>.</summary>
    public long SoftBytes { get; init; } = 24 << 20;

    /// <summary>The memory limit for the torrents that are loaded at the request of a single IP address.</summary>
    public long PerAddressBytes { get; init; } = 40 << 20;

    /// <summary>
    /// The memory use at which peers' requests no longer cause torrents to be loaded. Torrents that are downloading are
    /// loaded regardless.
    /// </summary>
    public long HardBytes { get; init; } = 64 << 20;

    /// <summary>
    /// How long a torrent without peers stays loaded after its last transfer. With connected peers, the timeout is four
    /// times this value. While memory use exceeds <see cref="SoftBytes"/>, it is a tenth of this value without peers
    /// and half of it with peers.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock for idle timeouts. The default never advances, so that nothing is unloaded.</summary>
    public TimeProvider Time { get; init; } = new FrozenTimeProvider();

    /// <summary>Maps the interval between checks to the next delay, so that they coincide with other timers.</summary>
    public Func<TimeSpan, TimeSpan> AlignDelay { get; init; } = interval => interval;

    private sealed class FrozenTimeProvider : TimeProvider
    {
        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
