using Microsoft.Data.Sqlite;
using SQLitePCL;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>The kind of change to a row. The values are SQLITE_DELETE, SQLITE_INSERT and SQLITE_UPDATE.</summary>
internal enum SqliteRowChange
{
    Deleted = 9,
    Added = 18,
    Changed = 23,
}

/// <summary>
/// The single, lock-protected connection to the node's SQLite database. Writes are durable (WAL, synchronous=FULL)
/// before they return. Any corruption raises <see cref="DatabaseCorruptException"/> and blocks all further writes.
/// </summary>
public sealed class Database : IDisposable
{
    private const int NoCheckpointOnClose = 1006; // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE

    // PERM, BUSY, READONLY, IOERR, FULL, CANTOPEN and PROTOCOL come from the environment. Any other code is a bug.
    private static readonly int[] _environmentErrors = [3, 5, 8, 10, 13, 14, 15];

    private readonly Lock _lock = new();
    private readonly SqliteConnection _connection;
    private DatabaseCorruptException? _corruption;
    private bool _isClosed;

    private Database(SqliteConnection connection, string path) => (_connection, FilePath) = (connection, path);

    internal string FilePath { get; }

    /// <summary>Checks the file, creates or migrates it, and opens it for reading and writing.</summary>
    /// <exception cref="DatabaseCorruptException">The file is corrupt or not a database.</exception>
    /// <exception cref="NodeStoreException">The file is newer than this program, or cannot be opened.</exception>
    internal static Database Open(string path)
    {
        var version = DatabaseIntegrityCheck.CheckAndGetVersion(path);
        // SQLite gives the journal and WAL files the mode of the database.
        SecretFiles.Create(path);
        var connection = new SqliteConnection(ConnectionString(path, SqliteOpenMode.ReadWriteCreate));
        var database = new Database(connection, path);
        try
        {
            database.Guard(() => Prepare(connection, version));
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Runs a read. The session must not escape <paramref name="work"/>.</summary>
    internal T Read<T>(Func<SqlSession, T> work)
    {
        lock (_lock) return Guard(() => work(new SqlSession(_connection)));
    }

    /// <summary>Runs <paramref name="work"/> in a transaction, which is on disk when this returns.</summary>
    internal T Write<T>(Func<SqlSession, T> work)
    {
        lock (_lock)
            return Guard(() =>
            {
                var session = new SqlSession(_connection);
                return session.InTransaction(() => work(session));
            });
    }

    /// <inheritdoc cref="Write{T}"/>
    internal void Write(Action<SqlSession> work) => Write(session =>
    {
        work(session);
        return true;
    });

    /// <summary>Runs one statement in its own transaction and returns the number of rows changed.</summary>
    internal int Write(string sql, params (string Name, object? Value)[] values) =>
        Write(session => session.Execute(sql, values));

    /// <summary>
    /// Registers callbacks that get the table name of each changed row, and the key of each changed row of
    /// <c>meta</c>. They run during the write, so they must not use the database. Call at most once.
    /// </summary>
    internal void SetChangeCallbacks(Action<string, SqliteRowChange> rowChanged, Action<string> metaChanged)
    {
        lock (_lock)
        {
            raw.sqlite3_update_hook(
                _connection.Handle, (_, type, _, table, _) => rowChanged(table, (SqliteRowChange)type), null);
            raw.sqlite3_create_function(
                _connection.Handle, "meta_changed", 1, null,
                (_, _, arguments) => metaChanged(raw.sqlite3_value_text(arguments[0]).utf8_to_string()));
        }
        // The update hook gets only a row id. Temporary triggers see the key, and are not stored in the file.
        foreach (var (change, row) in new[] { ("INSERT", "new"), ("UPDATE", "new"), ("DELETE", "old") })
            Read(session => session.Execute(
                $"CREATE TEMP TRIGGER meta_{change} AFTER {change} ON meta BEGIN SELECT meta_changed({row}.key); END"));
    }

    /// <summary>
    /// Makes an online backup. Reads and writes continue between steps, and the copy reflects the state at the end of
    /// the call.
    /// </summary>
    /// <param name="path">The destination, which must not exist.</param>
    /// <param name="cancellation">Aborts the backup, leaving an unusable copy.</param>
    /// <exception cref="NodeStoreException">The copy cannot be written, or this file is damaged.</exception>
    internal void CopyTo(string path, CancellationToken cancellation)
    {
        const int stepPages = 256; // 1 MiB, so that the lock is held only briefly
        SecretFiles.Create(path);
        using var target = new SqliteConnection(ConnectionString(path, SqliteOpenMode.ReadWriteCreate));
        target.Open();
        new SqlSession(target).Execute("PRAGMA journal_mode = MEMORY");
        sqlite3_backup backup;
        lock (_lock) backup = raw.sqlite3_backup_init(target.Handle, "main", _connection.Handle, "main");
        try
        {
            while (Step()) cancellation.ThrowIfCancellationRequested();
        }
        finally
        {
            lock (_lock) raw.sqlite3_backup_finish(backup);
        }

        bool Step()
        {
            lock (_lock)
                return Guard(() =>
                {
                    var code = raw.sqlite3_backup_step(backup, stepPages);
                    if (code != raw.SQLITE_DONE) SqliteException.ThrowExceptionForRC(code, target.Handle);
                    return code != raw.SQLITE_DONE;
                });
        }
    }

    /// <summary>Closes the file. A healthy file is checkpointed; a corrupt one is left untouched.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            _connection.Dispose();
        }
    }

    internal static string ConnectionString(string path, SqliteOpenMode mode) => new SqliteConnectionStringBuilder
    {
        DataSource = path,
        Mode = mode,
        Pooling = false,
        ForeignKeys = true,
        DefaultTimeout = 10,
    }.ToString();

    private static bool Prepare(SqliteConnection connection, int version)
    {
        connection.Open();
        var session = new SqlSession(connection);
        session.Execute("PRAGMA busy_timeout = 5000");
        session.Execute("PRAGMA journal_mode = WAL");
        session.Execute("PRAGMA synchronous = FULL");
        DatabaseSchema.Apply(connection, version);
        return true;
    }

    private T Guard<T>(Func<T> work)
    {
        // After a failed start, loops briefly outlive the store. They treat this exception as a normal shutdown.
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_corruption is not null) throw new DatabaseCorruptException(FilePath, _corruption.Message, _corruption);
        try
        {
            return work();
        }
        catch (SqliteException e) when (DatabaseIntegrityCheck.IsCorruption(e))
        {
            raw.sqlite3_db_config(_connection.Handle, NoCheckpointOnClose, 1, out _);
            _corruption = new DatabaseCorruptException(FilePath, e.Message, e);
            throw _corruption;
        }
        catch (SqliteException e) when (_environmentErrors.Contains(e.SqliteErrorCode))
        {
            throw new NodeStoreException(
                $"the database {FilePath} cannot be used: {e.Message.TrimEnd('.')}. " +
                (DatabaseErrors.Explain(FilePath, e) ?? "Check the free space and the permissions of its folder"), e);
        }
    }
}
