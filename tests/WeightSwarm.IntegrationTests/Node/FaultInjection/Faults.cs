using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>The error injected into the engine's writes.</summary>
internal enum WriteFault
{
    None,
    /// <summary>EIO.</summary>
    Disk,
    /// <summary>ENOSPC.</summary>
    NoSpace,
}

/// <summary>The disk faults injected into one daemon. Set by a test and read from any thread.</summary>
internal sealed class Faults
{
    private volatile WriteFault _write;
    private volatile Func<Exception>? _flush;
    private volatile string _unreadable = "";
    private volatile string _checking = "";
    private volatile Action? _onRead;
    private int _failedWrites, _failedFlushes;

    /// <summary>The result of every write of a downloaded piece.</summary>
    public WriteFault Write
    {
        get => _write;
        set => _write = value;
    }

    /// <summary>Creates the exception that every flush throws; null for none.</summary>
    public Func<Exception>? Flush
    {
        get => _flush;
        set => _flush = value;
    }

    /// <summary>Name of the files whose reads fail with EIO; empty for none.</summary>
    public string Unreadable
    {
        get => _unreadable;
        set => _unreadable = value;
    }

    /// <summary>Optional callback for every read.</summary>
    public Action? OnRead
    {
        get => _onRead;
        set => _onRead = value;
    }

    /// <summary>
    /// Key of a torrent that appears to be at the start of a check, with no pieces known; empty for none.
    /// </summary>
    public string Checking
    {
        get => _checking;
        set => _checking = value;
    }

    /// <summary>Injects an engine event into the daemon. Set by the engine whose events are being read.</summary>
    public Action<TorrentEvent>? InjectEvent { get; set; }

    /// <summary>Number of times a failed write stopped a torrent.</summary>
    public int FailedWrites => Volatile.Read(ref _failedWrites);

    public int FailedFlushes => Volatile.Read(ref _failedFlushes);

    public void CountWrite() => Interlocked.Increment(ref _failedWrites);

    public void CountFlush() => Interlocked.Increment(ref _failedFlushes);
}
