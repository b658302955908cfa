namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Tracks a donated folder's disk usage: measured once, then updated on each write and delete. Thread-safe.
/// </summary>
internal sealed class DonationUsageTracker(Guid donation, DonationUsageCounter counter)
{
    private readonly Lock _lock = new();
    private long _used, _reserved, _addedDuringCount, _startedCounts, _appliedCount;
    private int _activeCounts;
    private bool _isWritable, _countedPartialWrites;
    private TimeSpan _backoff, _backoffUntil;

    internal Guid Donation { get; } = donation;

    internal DonationUsageCounter Counter => counter;

    /// <summary>Whether disk usage has been measured. Reset when the folder is unavailable or remounted.</summary>
    internal bool Counted { get; private set; }

    /// <summary>The device that the folder was last seen on in this run; null if it has not been seen.</summary>
    internal ulong? Device { get; private set; }

    /// <summary>How model files are laid out in this donated folder; null until detected.</summary>
    internal DonationLayout? Layout { get; set; }

    /// <summary>Whether the folder is on a pool of disks; detected with <see cref="Layout"/>.</summary>
    internal bool IsPool { get; set; }

    /// <summary>Bytes of recovery metadata that have not been written for lack of space.</summary>
    internal long MetadataBacklogBytes { get; set; }

    /// <summary>The part of <see cref="UsedBytes"/> that gives way to other data. Needs the ledger's lock.</summary>
    internal HistoryFileTracker History { get; } = new();

    /// <summary>The size of the <see cref="History"/>; 0 unless it can be deleted now.</summary>
    internal long EvictableBytes => Counted && _isWritable ? History.Bytes : 0;

    internal long UsedBytes
    {
        get { lock (_lock) return Math.Max(0, _used); }
    }

    /// <summary>
    /// Whether to measure disk usage again now. True once all writes have ended, if some were in progress during the
    /// last measurement and so may have been counted twice.
    /// </summary>
    internal bool NeedsRecount
    {
        get { lock (_lock) return _countedPartialWrites && _reserved == 0; }
    }

    internal long ReservedBytes
    {
        get { lock (_lock) return _reserved; }
    }

    /// <summary>
    /// Backs off after a failed write, doubling the delay each time. Failures during a backoff come from earlier writes
    /// and are ignored.
    /// </summary>
    internal void BackOff(TimeSpan now, TimeSpan initial, TimeSpan max)
    {
        lock (_lock)
        {
            if (now < _backoffUntil) return;
            _backoff = _backoff == TimeSpan.Zero ? initial : Backoff.Next(_backoff, max);
            _backoffUntil = now + _backoff;
        }
    }

    internal void ResetBackoff()
    {
        lock (_lock) _backoff = _backoffUntil = TimeSpan.Zero;
    }

    /// <summary>Returns the remaining backoff; zero or negative if there is none.</summary>
    internal TimeSpan GetRemainingBackoff(TimeSpan now)
    {
        lock (_lock) return _backoffUntil - now;
    }

    internal void Adjust(long used, long reserved)
    {
        lock (_lock)
        {
            _used += used;
            _reserved += reserved;
            if (_activeCounts > 0) _addedDuringCount += Math.Max(0, used);
        }
    }

    /// <summary>
    /// Records the folder's volume. A change of device or writability resets <see cref="Counted"/> and
    /// <see cref="Layout"/>.
    /// </summary>
    internal void SetVolume(VolumeInfo volume)
    {
        lock (_lock)
        {
            var isWritable = volume.NotWritableReason is null;
            if (Device != volume.Device || _isWritable != isWritable) (Counted, Layout) = (false, null);
            (Device, _isWritable) = (volume.Device, isWritable);
        }
    }

    /// <summary>Forces the disk usage to be measured again. Called when the folder is unavailable.</summary>
    internal void Invalidate()
    {
        lock (_lock) (Counted, Layout) = (false, null);
    }

    /// <summary>
    /// Measures disk usage. The scan may miss concurrent writes, so their bytes are added to its result: a temporary
    /// overestimate is safer than an underestimate.
    /// </summary>
    internal long Recount(string path, CancellationToken cancellation)
    {
        long number;
        lock (_lock)
        {
            if (_activeCounts++ == 0) _addedDuringCount = 0;
            number = ++_startedCounts;
        }
        long? counted = null;
        try
        {
            counted = counter.Count(path, cancellation);
        }
        finally
        {
            lock (_lock)
            {
                _activeCounts--;
                // A slow count would bring back what was erased before a later one.
                if (counted is { } bytes && number > _appliedCount)
                {
                    (_used, _appliedCount) = (bytes + _addedDuringCount, number);
                    (Counted, _countedPartialWrites) = (true, _reserved > 0);
                }
            }
        }
        return UsedBytes;
    }
}
