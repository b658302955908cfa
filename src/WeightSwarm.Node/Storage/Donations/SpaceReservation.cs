namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Space reserved in a donated folder for a slice being fetched. Disposing frees the unwritten remainder. Thread-safe.
/// </summary>
public sealed class SpaceReservation : IDisposable
{
    private readonly DonationUsageTracker _usage;
    private readonly Lock _lock = new();
    private long _written;
    private bool _disposed;

    internal SpaceReservation(DonationUsageTracker usage, long bytes)
    {
        _usage = usage;
        Bytes = bytes;
        usage.Adjust(used: 0, reserved: bytes);
    }

    /// <summary>The id of the donated folder that the space is in.</summary>
    public Guid Donation => _usage.Donation;

    /// <summary>The size originally reserved.</summary>
    public long Bytes { get; }

    /// <summary>Records the total bytes written, which only grows and is capped at <see cref="Bytes"/>.</summary>
    public void ReportWritten(long totalBytes)
    {
        lock (_lock)
        {
            if (_disposed) return;
            var more = Math.Min(totalBytes, Bytes) - _written;
            if (more <= 0) return;
            _written += more;
            _usage.Adjust(used: more, reserved: -more);
        }
    }

    /// <summary>Records that this many more bytes were written.</summary>
    public void AddWritten(long bytes)
    {
        lock (_lock) ReportWritten(_written + bytes);
    }

    /// <summary>Records that all the reserved bytes were written.</summary>
    public void Complete()
    {
        ReportWritten(Bytes);
        Dispose();
    }

    /// <summary>Frees the part of the reservation that was not written. Idempotent.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed) return;
            _disposed = true;
            _usage.Adjust(used: 0, reserved: _written - Bytes);
        }
    }
}
