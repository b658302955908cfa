using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>Checks a database file without writing to it.</summary>
internal static class DatabaseIntegrityCheck
{
    private const int Corrupt = 11, NotADatabase = 26; // SQLITE_CORRUPT, SQLITE_NOTADB
    private const int UnreadableSector = 266, BadChecksum = 8202, BadFileSystem = 8458; // SQLITE_IOERR_READ, _DATA, …

    /// <summary>Whether the error means that the file is corrupt or the disk can no longer read it.</summary>
    internal static bool IsCorruption(SqliteException e) => e.SqliteErrorCode is Corrupt or NotADatabase
        || e.SqliteExtendedErrorCode is UnreadableSector or BadChecksum or BadFileSystem;

    /// <summary>Checks the file's integrity and returns its schema version, or 0 if there is no database yet.</summary>
    /// <exception cref="DatabaseCorruptException">The file is corrupt or not a database.</exception>
    /// <exception cref="NodeStoreException">The file belongs to another program or a newer version, or cannot be
    /// read.</exception>
    internal static int CheckAndGetVersion(string path)
    {
        if (!File.Exists(path) || new FileInfo(path).Length == 0)
        {
            // SQLite would delete the write-ahead log of an empty file, and any recoverable data with it.
            if (File.Exists(path + "-wal") && new FileInfo(path + "-wal").Length > 0)
                throw new DatabaseCorruptException(
                    path, "the file is empty or missing, but its write-ahead log exists");
            return 0;
        }
        try
        {
            using var connection = new SqliteConnection(Database.ConnectionString(path, SqliteOpenMode.ReadOnly));
            connection.Open();
            return Inspect(connection, path);
        }
        catch (SqliteException e) when (IsCorruption(e))
        {
            throw new DatabaseCorruptException(path, e.Message, e);
        }
        catch (SqliteException e)
        {
            throw new NodeStoreException(
                $"the database {path} cannot be read: {e.Message.TrimEnd('.')}. " +
                (DatabaseErrors.Explain(path, e) ?? "Check its owner and permissions"), e);
        }
    }

    /// <summary>Checks an open database that was read from <paramref name="path"/>, and returns its version.</summary>
    internal static int Inspect(SqliteConnection connection, string path)
    {
        var session = new SqlSession(connection);
        var findings = session.Query("PRAGMA quick_check(3)", row => row.GetString(0));
        if (findings is not ["ok"]) throw new DatabaseCorruptException(path, string.Join("; ", findings));
        var version = (int)(session.Scalar("PRAGMA user_version") ?? 0);
        var isOurs = session.Scalar("PRAGMA application_id") == DatabaseSchema.ApplicationId;
        var isEmpty = session.Scalar("SELECT count(*) FROM sqlite_schema") == 0;
        if (isEmpty && version == 0) return 0;
        if (!isOurs) throw new NodeStoreException(
            $"{path} is a database of another program: move it away, or choose another --state");
        if (version > DatabaseSchema.LatestVersion) throw CreateNewerVersionError(path, version);
        if (!EndedCleanly(session)) findings = session.Query("PRAGMA integrity_check(3)", row => row.GetString(0));
        if (findings is not ["ok"]) throw new DatabaseCorruptException(path, string.Join("; ", findings));
        return version;
    }

    /// <summary>
    /// Whether the last shutdown was clean. If not, a full integrity check is needed, because SQLite's quick check
    /// misses corrupt indexes.
    /// </summary>
    private static bool EndedCleanly(SqlSession session) => session.GetMeta(MetaKey.ClosedCleanly) != 0;

    private static NodeStoreException CreateNewerVersionError(string path, int version) => new(string.Create(
        CultureInfo.InvariantCulture,
        $"the database {path} has version {version}; this weightswarm supports versions up to " +
        $"{DatabaseSchema.LatestVersion}. ") +
        "It has not been touched: reinstall the newer weightswarm");
}
