using Microsoft.Data.Sqlite;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Maintains a backup of the node's database, which is restored if the database becomes corrupt.</summary>
internal static class DatabaseBackup
{
    private const long SpareBytes = 64 << 20;

    /// <summary>Writes a new backup beside the old one, which it replaces only if the new one is intact.</summary>
    /// <exception cref="DatabaseCorruptException">The database itself is corrupt.</exception>
    /// <exception cref="NodeStoreException">There is not enough free space, or the write failed.</exception>
    internal static void Save(Database database, CancellationToken cancellation)
    {
        var (path, unfinished) = (database.FilePath, database.FilePath + CorruptDatabaseRecovery.UnfinishedSuffix);
        if (database.Fault is { } fault) throw new StateUnwritableException($"{path} was not backed up", fault);
        try
        {
            CorruptDatabaseRecovery.Delete(unfinished);
            EnsureFreeSpace(path);
            database.CopyTo(unfinished, cancellation);
            CheckCopy(path, unfinished);
            FileFlusher.FlushFile(unfinished);
            File.Move(unfinished, path + CorruptDatabaseRecovery.CopySuffix, overwrite: true);
            FileFlusher.FlushFolder(Path.GetDirectoryName(path)!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException)
        {
            throw new NodeStoreException($"the backup of {path} cannot be written: {e.Message}", e);
        }
        finally
        {
            CorruptDatabaseRecovery.Delete(unfinished);
        }
    }

    /// <summary>Verifies a new backup. If it is corrupt, checks the source database too, as the likely cause.</summary>
    private static void CheckCopy(string path, string copy)
    {
        try
        {
            DatabaseIntegrityCheck.CheckAndGetVersion(copy);
        }
        catch (DatabaseCorruptException e)
        {
            DatabaseIntegrityCheck.CheckAndGetVersion(path);
            throw new NodeStoreException($"the backup of {path} failed verification: {e.Detail}", e);
        }
    }

    /// <summary>Throws unless the backup fits on the volume with 64 MiB to spare for the database itself.</summary>
    private static void EnsureFreeSpace(string path)
    {
        var needed = new FileInfo(path).Length + SpareBytes;
        var free = Posix.GetSpace(Path.GetDirectoryName(path)!).Free;
        if (free < needed) throw new IOException($"the volume has {free} bytes free, and {needed} are needed");
    }
}
