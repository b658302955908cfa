using Microsoft.Data.Sqlite;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Explains how to fix SQLite errors caused by a full or unsuitable file system, or by permissions.</summary>
internal static class DatabaseErrors
{
    private const int CannotLock = 3850, CannotMap = 5386; // SQLITE_IOERR_LOCK, SQLITE_IOERR_SHMMAP

    /// <summary>Returns the cause and remedy as a sentence without its full stop; null if they are unknown.</summary>
    public static string? Explain(string path, SqliteException error)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (StateDiskFault.Probe(folder) is { } fault) return $"It needs free space and write access, but {fault}";
        if (error.SqliteExtendedErrorCode is CannotLock or CannotMap)
        {
            var type = MountEntry.Find(Posix.RealPath(folder))?.Type ?? "unknown";
            var feature = error.SqliteExtendedErrorCode == CannotMap ? "shared memory mappings" : "file locks";
            return $"The database's file system ({type}) refuses {feature}, which SQLite needs. Put the state folder " +
                "directly on a local disk, not on a pool or a network share; donated folders can stay where they are" +
                (type == "fuse.mergerfs" ? ". Or mount the pool with cache.files=auto-full" : "");
        }
        return new[] { path, $"{path}-wal", $"{path}-shm" }.FirstOrDefault(FileAccessCheck.IsWriteDenied) is { } denied
            ? $"{denied} cannot be written: {FileAccessCheck.SuggestFix(folder, denied)}" : null;
    }
}
