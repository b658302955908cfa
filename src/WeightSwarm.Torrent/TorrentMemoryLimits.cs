namespace WeightSwarm.Torrent;

/// <summary>
/// When the engine loads and unloads a <see cref="StoredTorrent"/>. Sizes are estimates of the memory of loaded
/// torrents, about 80 bytes per piece, without the Merkle trees of downloads. Immutable.
/// </summary>
public sealed record TorrentMemoryLimits
{
    /// <summary>If all torrents together need no more than this, they all stay loaded.</summary>
    public long KeepAllBytes { get; init; } = 8 << 20;

    /// <summary>Above this, torrents are unloaded after the shorter timeouts.</summary>
    public long SoftBytes { get; init; } = 24 << 20;

    /// <summary>At this size of the torrents that one address has asked for, it gets no more.</summary>
    public long PerAddressBytes { get; init; } = 40 << 20;

    /// <summary>At this size, no more torrents are loaded for peers. Those with pieces to fetch always are.</summary>
    public long HardBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The memory for the Merkle trees of files that are being fetched. The default fits one file of up to 68 GB and
    /// one of 8 GB, or nine of 8 GB. Fetches beyond that take turns.
    /// </summary>
    public long TreeBytes { get; init; } = 288 << 20;

    /// <summary>Trees up to this size, which is that of a 1 GiB file, never wait.</summary>
    public long SmallTreeBytes { get; init; } = 4 << 20;

    /// <summary>The size of Merkle trees that are no longer needed at which even a busy torrent is reloaded.</summary>
    public long StaleTreeBytes { get; init; } = 48 << 20;

    /// <summary>
    /// How long a torrent without peers stays loaded after its last transfer. Connected peers make it four times as
    /// long. Above <see cref="SoftBytes"/> it is a tenth, or half with peers.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock for the timeouts. The default one stands still, so that nothing is unloaded.</summary>
    public TimeProvider Time { get; init; } = new StoppedClock();

    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
