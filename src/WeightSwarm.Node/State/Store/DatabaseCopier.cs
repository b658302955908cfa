using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace WeightSwarm.Node.State.Store;

/// <summary>Copies a whole database between a file and memory. Methods throw <see cref="SqliteException"/>.</summary>
internal static class DatabaseCopier
{
    private const int NoCheckpointOnClose = 1006; // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE

    public static SqliteConnection OpenMemory()
    {
        var memory = new SqliteConnection("Data Source=:memory:;Foreign Keys=True");
        memory.Open();
        new SqlSession(memory).Execute("PRAGMA temp_store = MEMORY");
        return memory;
    }

    /// <summary>Replaces the target's contents in one transaction.</summary>
    public static void Copy(SqliteConnection source, SqliteConnection target)
    {
        using var backup = raw.sqlite3_backup_init(target.Handle, "main", source.Handle, "main");
        if (backup.IsInvalid) SqliteException.ThrowExceptionForRC(raw.sqlite3_errcode(target.Handle), target.Handle);
        var code = raw.sqlite3_backup_step(backup, -1);
        if (code != raw.SQLITE_DONE)
            throw new SqliteException(raw.sqlite3_errstr(code).utf8_to_string(), code & 0xFF, code);
    }

    /// <summary>
    /// Copies a file, with the transactions in its WAL, from a disk that has no space. The caller must hold the state
    /// folder's lock, because SQLite takes none.
    /// </summary>
    public static void CopyWithoutWriting(string path, SqliteConnection target)
    {
        var options = new SqliteConnectionStringBuilder
        {
            DataSource = path,
            Mode = SqliteOpenMode.ReadOnly,
            Pooling = false,
            Vfs = "unix-none",
        };
        using var file = new SqliteConnection(options.ToString());
        file.Open();
        SkipCheckpointOnClose(file);
        // In this mode the WAL's index is kept on the heap instead of in a -shm file.
        new SqlSession(file).Execute("PRAGMA locking_mode = EXCLUSIVE");
        Copy(file, target);
    }

    public static void SkipCheckpointOnClose(SqliteConnection connection) =>
        raw.sqlite3_db_config(connection.Handle, NoCheckpointOnClose, 1, out _);
}
