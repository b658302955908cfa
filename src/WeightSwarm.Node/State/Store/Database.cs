using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The one connection to the database file, behind a lock. A write is durable (WAL, synchronous=FULL) before it
/// returns. Damage found at any time turns into <see cref="StoreCorruptException"/>, and from then on nothing is
/// written.
/// </summary>
internal sealed class Database : IDisposable
{
    private const int NoCheckpointOnClose = 1006; // SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE

    // PERM, BUSY, READONLY, IOERR, FULL, CANTOPEN, PROTOCOL: the machine's doing. Any other code is a bug of ours.
    private static readonly int[] MachineErrors = [3, 5, 8, 10, 13, 14, 15];

    private readonly Lock _lock = new();
    private readonly SqliteConnection _connection;
    private readonly string _path;
    private StoreCorruptException? _damage;
    private bool _isClosed;

    private Database(SqliteConnection connection, string path) => (_connection, _path) = (connection, path);

    /// <summary>Where the file lies.</summary>
    internal string FilePath => _path;

    /// <summary>Checks the file, creates or migrates it, and opens it for reading and writing.</summary>
    /// <exception cref="StoreCorruptException">The file is damaged, or no database.</exception>
    /// <exception cref="StoreException">The file is newer than this program, or cannot be opened.</exception>
    internal static Database Open(string path)
    {
        var version = DatabaseCheck.VersionOf(path);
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

    /// <summary>Reads; the session must not leave <paramref name="work"/>.</summary>
    internal T Read<T>(Func<SqlSession, T> work)
    {
        lock (_lock) return Guard(() => work(new SqlSession(_connection)));
    }

    /// <summary>Does all of <paramref name="work"/> or nothing; it is on disk when this returns.</summary>
    internal T Write<T>(Func<SqlSession, T> work)
    {
        lock (_lock)
            return Guard(() =>
            {
                var session = new SqlSession(_connection);
                return session.InTransaction(() => work(session));
            });
    }

    /// <summary>Runs one statement in a transaction of its own; answers the number of rows changed.</summary>
    internal int Write(string sql, params (string Name, object? Value)[] values) =>
        Write(session => session.Execute(sql, values));

    /// <summary>Calls with the name of the table for each row that is added, changed or deleted, within the
    /// write.</summary>
    internal void OnChange(Action<string, RowChange> changed)
    {
        lock (_lock)
            raw.sqlite3_update_hook(
                _connection.Handle, (_, type, _, table, _) => changed(table, (RowChange)type), null);
    }

    /// <summary>
    /// Copies all that is in the file, as it is at the end of the call. Reads and writes go on between its steps, and
    /// what they change is in the copy.
    /// </summary>
    /// <param name="path">Where nothing is yet.</param>
    /// <param name="cancellation">Ends it; the copy is then of no use.</param>
    /// <exception cref="StoreException">The copy cannot be written, or this file is damaged.</exception>
    internal void CopyTo(string path, CancellationToken cancellation)
    {
        const int stepPages = 256; // 1 MiB: nobody waits long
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

    /// <summary>Closes the file; a healthy one is checkpointed, a damaged one is left alone.</summary>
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
        // After a start that failed, loops outlive the store for a moment: by this they know that nothing is wrong.
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_damage is not null) throw new StoreCorruptException(_path, _damage.Message, _damage);
        try
        {
            return work();
        }
        catch (SqliteException e) when (DatabaseCheck.IsDamage(e))
        {
            raw.sqlite3_db_config(_connection.Handle, NoCheckpointOnClose, 1, out _);
            _damage = new StoreCorruptException(_path, e.Message, e);
            throw _damage;
        }
        catch (SqliteException e) when (MachineErrors.Contains(e.SqliteErrorCode))
        {
            throw new StoreException(
                $"the database {_path} cannot be used: {e.Message.TrimEnd('.')}. " +
                "Check the free space and the permissions of its folder", e);
        }
    }
}
