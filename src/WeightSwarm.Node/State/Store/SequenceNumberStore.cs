using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Issues sequence numbers for this node's records: strictly increasing, close to the wall clock, and never reused,
/// even after a crash. A block is reserved on disk before its first number is issued, and a restart continues above
/// that block. Only <see cref="RewindTo"/> goes backwards. Thread-safe.
/// </summary>
internal sealed class SequenceNumberStore : ISequenceNumberSource
{
    /// <summary>
    /// How many numbers each disk write reserves. Numbers track Unix milliseconds, so a block lasts about a second.
    /// After a crash, the next number is at most that far ahead of the clock; other nodes tolerate ten minutes.
    /// </summary>
    public const int BlockSize = 1024;

    private readonly Database _database;
    private readonly SequenceNumberFile _file;
    private readonly Lock _lock = new();
    private long _last;
    private long _reserved; // any lower number may have been issued

    internal SequenceNumberStore(Database database, SequenceNumberFile file)
    {
        (_database, _file) = (database, file);
        var known = database.Read(session => session.Scalar("SELECT reserved FROM sequence")) ?? 0;
        _reserved = Math.Max(known, file.Read());
        _last = Math.Max(0, _reserved - 1);
    }

    public ulong Last => (ulong)Volatile.Read(ref _last);

    /// <summary>
    /// Whether the file covers every number issued. If not, the database is in memory, and a crash could repeat them.
    /// </summary>
    public bool IsFileCurrent { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } =
        true;

    /// <summary>Reserves on disk and returns the next number: max(last + 1, <paramref name="unixMs"/>).</summary>
    /// <exception cref="NodeStoreException">The reservation could not be written; no number was issued.</exception>
    public ulong Next(long unixMs)
    {
        lock (_lock)
        {
            var next = Math.Max(checked(_last + 1), unixMs);
            if (next >= _reserved) Reserve(checked(next + BlockSize));
            _last = next;
            return (ulong)next;
        }
    }

    /// <summary>
    /// Advances the sequence past a number found in one of this node's own records received from a peer, as happens
    /// after the state folder is restored from a backup.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The number exceeds 2^62, so this node cannot have issued
    /// it.</exception>
    public void JumpAbove(ulong seq)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(seq, 1UL << 62);
        lock (_lock)
        {
            if ((long)seq <= _last) return;
            if ((long)seq >= _reserved) Reserve((long)seq + 1);
            _last = (long)seq;
        }
    }

    public void RewindTo(ulong seq)
    {
        lock (_lock)
        {
            if (seq >= (ulong)_last) return;
            Reserve((long)seq + 1);
            _last = (long)seq;
        }
    }

    /// <summary>Repeats a write of the file that has failed, if any.</summary>
    /// <exception cref="NodeStoreException">The file cannot be written.</exception>
    public void SaveFile()
    {
        lock (_lock)
        {
            if (!IsFileCurrent) _file.Write(_reserved);
            IsFileCurrent = true;
        }
    }

    private void Reserve(long reserved)
    {
        try
        {
            _file.Write(reserved);
            IsFileCurrent = true;
        }
        catch (NodeStoreException e)
        {
            if (!_database.TryMoveToMemory(_database.Fault ?? StateDiskFault.FromError(_database.Folder, e))) throw;
            IsFileCurrent = false;
        }
        _database.Write(
            "INSERT INTO sequence (id, reserved) VALUES (1, $reserved) " +
            "ON CONFLICT DO UPDATE SET reserved = excluded.reserved",
            ("$reserved", reserved));
        _reserved = reserved;
    }
}
