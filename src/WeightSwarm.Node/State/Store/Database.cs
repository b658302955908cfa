using Microsoft.Data.Sqlite;
using SQLitePCL;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Threading;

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
/// A daemon's database instead continues in memory when a write fails; see <see cref="StoreWritability"/>.
/// </summary>
public sealed class Database : IDisposable
{
    // PERM, BUSY, READONLY, IOERR, FULL, CANTOPEN and PROTOCOL come from the environment. Any other code is a bug.
    private static readonly int[] _environmentErrors = [3, 5, 8, 10, 13, 14, 15];

    private readonly Lock _lock = new();
    private readonly bool _mayUseMemory;
    private SqliteConnection _connection;

    // Stays open while the database is in memory: closing it would delete the WAL's index, which `keys backup` needs
    // and cannot create on a full disk.
    private SqliteConnection? _idleFile;
    private volatile StateDiskFault? _fault;
    private Action<SqliteConnection>? _addCallbacks;
    private DatabaseCorruptException? _corruption;
    private bool _isClosed;

    private Database(SqliteConnection connection, string path, bool mayUseMemory) =>
        (_connection, FilePath, _mayUseMemory) = (connection, path, mayUseMemory);

    internal string FilePath { get; }

    internal string Folder => Path.GetDirectoryName(FilePath)!;

    /// <inheritdoc cref="StoreWritability.Fault"/>
    internal StateDiskFault? Fault => _fault;

    internal WakeSignal MovedToMemory { get; } = new();

    /// <summary>Checks the file, creates or migrates it, and opens it for reading and writing.</summary>
    /// <exception cref="DatabaseCorruptException">The file is corrupt or not a database.</exception>
    /// <exception cref="NodeStoreException">The file is newer than this program, or cannot be opened.</exception>
    internal static Database Open(string path, bool mayUseMemory = false)
    {
        try
        {
            return OpenFile(path, mayUseMemory);
        }
        catch (NodeStoreException e) when (mayUseMemory && e is not DatabaseCorruptException
            && e.InnerException is SqliteException && new FileInfo(path) is { Exists: true, Length: > 0 })
        {
            if (StateDiskFault.Probe(Path.GetDirectoryName(path)!) is not { } fault) throw;
            return OpenInMemory(path, fault);
        }
    }

    private static Database OpenInMemory(string path, StateDiskFault fault)
    {
        var database = new Database(DatabaseCopier.OpenMemory(), path, mayUseMemory: true) { _fault = fault };
        try
        {
            database.Guard(() =>
            {
                DatabaseCopier.CopyWithoutWriting(path, database._connection);
                DatabaseSchema.Apply(database._connection, DatabaseIntegrityCheck.Inspect(database._connection, path));
            });
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    private static Database OpenFile(string path, bool mayUseMemory)
    {
        var version = DatabaseIntegrityCheck.CheckAndGetVersion(path);
        // SQLite gives the journal and WAL files the mode of the database.
        SecretFiles.Create(path);
        var connection = new SqliteConnection(ConnectionString(path, SqliteOpenMode.ReadWriteCreate));
        var database = new Database(connection, path, mayUseMemory);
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

    /// <summary>
    /// Runs <paramref name="work"/> in a transaction, which is on disk when this returns unless <see cref="Fault"/> is
    /// set. If the write moves the database to memory, the work is rolled back and runs a second time.
    /// </summary>
    internal T Write<T>(Func<SqlSession, T> work)
    {
        lock (_lock)
        {
            try
            {
                return Guard(Run);
            }
            catch (NodeStoreException e) when (_mayUseMemory && _fault is null && e is not DatabaseCorruptException
                && e.InnerException is SqliteException)
            {
                TryMoveToMemory(StateDiskFault.FromError(Folder, e));
                return Guard(Run);
            }
        }

        T Run()
        {
            var session = new SqlSession(_connection);
            return session.InTransaction(() => work(session));
        }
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
            _addCallbacks = AddCallbacks;
            Guard(() => AddCallbacks(_connection));
        }

        void AddCallbacks(SqliteConnection connection)
        {
            raw.sqlite3_update_hook(
                connection.Handle, (_, type, _, table, _) => rowChanged(table, (SqliteRowChange)type), null);
            raw.sqlite3_create_function(
                connection.Handle, "meta_changed", 1, null,
                (_, _, arguments) => metaChanged(raw.sqlite3_value_text(arguments[0]).utf8_to_string()));
            // The update hook gets only a row id. Temporary triggers see the key, and are not stored in the file.
            foreach (var (change, row) in new[] { ("INSERT", "new"), ("UPDATE", "new"), ("DELETE", "old") })
                new SqlSession(connection).Execute(
                    $"CREATE TEMP TRIGGER meta_{change} AFTER {change} ON meta " +
                    $"BEGIN SELECT meta_changed({row}.key); END");
        }
    }

    internal long GetBytes() =>
        Read(session => session.Scalar("PRAGMA page_count") * session.Scalar("PRAGMA page_size")) ?? 0;

    /// <summary>Continues on a copy in memory. Returns false if the database was not opened to allow that.</summary>
    /// <exception cref="NodeStoreException">The file cannot be read either.</exception>
    internal bool TryMoveToMemory(StateDiskFault fault)
    {
        if (!_mayUseMemory) return false;
        lock (_lock)
        {
            if (_fault is not null) return true;
            _idleFile = SwitchTo(DatabaseCopier.OpenMemory(), prepare: _ => { });
            _fault = fault;
        }
        MovedToMemory.Set();
        return true;
    }

    /// <summary>Writes the copy in memory to the file, in one transaction, and continues there.</summary>
    /// <exception cref="NodeStoreException">The write failed; neither the file nor the copy has changed.</exception>
    internal void MoveToDisk()
    {
        lock (_lock)
        {
            if (_fault is null) return;
            SecretFiles.Create(FilePath);
            var file = new SqliteConnection(ConnectionString(FilePath, SqliteOpenMode.ReadWriteCreate));
            SwitchTo(file, connection => Prepare(connection, DatabaseSchema.LatestVersion)).Dispose();
            _idleFile?.Dispose();
            _idleFile = null;
            _fault = null;
        }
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
            _idleFile?.Dispose();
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

    private static void Prepare(SqliteConnection connection, int version)
    {
        connection.Open();
        var session = new SqlSession(connection);
        session.Execute("PRAGMA busy_timeout = 5000");
        session.Execute("PRAGMA journal_mode = WAL");
        session.Execute("PRAGMA synchronous = FULL");
        // Otherwise a large sort needs a temporary file, and a read fails on a full disk.
        session.Execute("PRAGMA temp_store = MEMORY");
        DatabaseSchema.Apply(connection, version);
    }

    /// <summary>Copies the database to another connection and continues there. Returns the previous one.</summary>
    private SqliteConnection SwitchTo(SqliteConnection next, Action<SqliteConnection> prepare)
    {
        var previous = _connection;
        try
        {
            Guard(() =>
            {
                prepare(next);
                DatabaseCopier.Copy(previous, next);
                _addCallbacks?.Invoke(next);
            });
        }
        catch
        {
            next.Dispose();
            throw;
        }
        _connection = next;
        return previous;
    }

    private void Guard(Action work) => Guard(() =>
    {
        work();
        return true;
    });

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
            DatabaseCopier.SkipCheckpointOnClose(_idleFile ?? _connection);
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
