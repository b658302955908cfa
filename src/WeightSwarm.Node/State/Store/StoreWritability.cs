using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Reports whether the daemon's database is on disk, and moves it between disk and memory. While the state folder
/// cannot be written, writes succeed in memory, and a crash returns to the last one that reached the disk. Work whose
/// effects outlast a crash must therefore ask here first. Thread-safe.
/// </summary>
public sealed class StoreWritability
{
    private readonly Database _database;
    private readonly SequenceNumberStore _sequence;

    internal StoreWritability(Database database, SequenceNumberStore sequence) =>
        (_database, _sequence) = (database, sequence);

    /// <summary>The reason why the database is in memory; null while it is on disk.</summary>
    public StateDiskFault? Fault => _database.Fault;

    /// <summary>Whether every write so far is on disk.</summary>
    public bool IsWritable => Fault is null;

    /// <summary>Set when the database moves to memory.</summary>
    internal WakeSignal Lost => _database.MovedToMemory;

    /// <summary>Queries the volume, so that no write has to fail first, and returns <see cref="Fault"/>.</summary>
    public StateDiskFault? Check()
    {
        if (IsWritable && StateDiskFault.Find(_database.Folder) is { } fault) Suspend(fault);
        return Fault;
    }

    /// <summary>Runs a command of the owner, whose changes must be on disk when it succeeds.</summary>
    /// <exception cref="StateUnwritableException">It was not started, or the disk filled during it.</exception>
    public async Task RunCommandAsync(Func<Task> command)
    {
        if (Probe() is { } before) throw new StateUnwritableException("nothing was changed", before);
        await command();
        if (Fault is { } after)
            throw new StateUnwritableException("the change is in effect, but a restart could still undo it", after);
    }

    /// <summary>Whether <c>status</c> reports the disk as unwritable or nearly full.</summary>
    internal bool IsDiskReported() =>
        Probe() is not null || Posix.GetUsableSpace(_database.Folder).Bytes < StateDiskFault.LowBytes;

    internal void Suspend(StateDiskFault fault) => _database.TryMoveToMemory(fault);

    /// <summary>Saves the database if it is in memory. Returns false if the disk has no space for that yet.</summary>
    /// <exception cref="NodeStoreException">The write failed; the database stays in memory.</exception>
    internal bool TryResume()
    {
        if (IsWritable) return true;
        // The whole database passes through the write-ahead log, and must not fill the disk again.
        var neededBytes = _database.GetBytes() + 2 * StateDiskFault.MinFreeBytes;
        if (StateDiskFault.Find(_database.Folder, neededBytes) is not null) return false;
        if (StateDiskFault.Probe(_database.Folder) is not null) return false;
        _sequence.SaveFile();
        _database.MoveToDisk();
        return true;
    }

    /// <summary>As <see cref="Check"/>, but with a test write, which also reveals a quota.</summary>
    private StateDiskFault? Probe()
    {
        if (IsWritable && StateDiskFault.Probe(_database.Folder) is { } fault) Suspend(fault);
        return Fault;
    }
}
