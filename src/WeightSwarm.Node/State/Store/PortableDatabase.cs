using Microsoft.Data.Sqlite;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Reduces a database to what is still right on another machine a year later: the network and the owner's settings.
/// Only what is <see cref="Kept.InBackup"/> remains, so no deadline, drain, pending deletion or replica can come back.
/// </summary>
internal static class PortableDatabase
{
    /// <summary>Copies a database, even while a daemon uses it, to a path that must not exist.</summary>
    /// <exception cref="NodeStoreException">The database cannot be read, or the copy cannot be written.</exception>
    public static void Copy(string database, string copy)
    {
        try
        {
            using var connection = new SqliteConnection(Database.ConnectionString(database, SqliteOpenMode.ReadOnly));
            connection.Open();
            new SqlSession(connection).Execute("VACUUM INTO $copy", ("$copy", copy));
        }
        catch (SqliteException e)
        {
            throw new NodeStoreException($"the database {database} cannot be copied: {e.Message}", e);
        }
    }

    /// <summary>Reads the node's network, even while a daemon uses the database; null if it has none.</summary>
    /// <exception cref="DaemonSetupException">The database cannot be read.</exception>
    public static NetworkId? ReadNetwork(string database)
    {
        try
        {
            using var connection = new SqliteConnection(Database.ConnectionString(database, SqliteOpenMode.ReadOnly));
            connection.Open();
            var id = new SqlSession(connection).QueryOne("SELECT network FROM membership", row => row.ReadBytes(0));
            return id is null ? null : new NetworkId(new Hash256(id));
        }
        catch (SqliteException e)
        {
            throw new DaemonSetupException(
                $"the database {database} cannot be read ({e.Message}): see `weightswarm doctor`", e);
        }
    }

    /// <summary>Deletes everything else from a copy, and leaves no trace of it in the file.</summary>
    public static void Reduce(string copy)
    {
        using var database = Database.Open(copy);
        database.Write(session =>
        {
            session.Execute("PRAGMA defer_foreign_keys = ON");
            var tables = session.Query("SELECT name FROM sqlite_schema WHERE type = 'table'", row => row.GetString(0));
            var kept = DatabaseSchema.ListKept(Kept.InBackup).ToDictionary();
            foreach (var table in tables)
                session.Execute($"DELETE FROM {table} WHERE NOT ({kept.GetValueOrDefault(table, "false")})");
            // Statements about nodes would be out of date, and this node's own would advertise copies that are gone.
            session.Execute($"DELETE FROM record WHERE NOT {NetworkMembershipStore.IsPermanent}");
        });
        database.Read(session => session.Execute("VACUUM"));
    }

    /// <summary>
    /// Replaces the owner's settings with a backup's, in one transaction. Both databases must have the current schema.
    /// Returns false, and changes nothing, if the backup has a later network, rule or catalogue entry.
    /// </summary>
    public static bool TryReplaceSettings(string path, string backup)
    {
        using var database = Database.Open(path);
        database.Read(session => session.Execute("ATTACH $backup AS backup", ("$backup", backup)));
        if (database.Read(IsBackupNewer)) return false;
        database.Write(session =>
        {
            foreach (var (table, rows) in DatabaseSchema.ListKept(Kept.AsSetting))
            {
                session.Execute($"DELETE FROM main.{table} WHERE {rows}");
                session.Execute($"INSERT INTO main.{table} SELECT * FROM backup.{table} WHERE {rows}");
            }
        });
        return true;
    }

    /// <summary>
    /// Whether a readable database shows that a node has used it: by one of the node's own announcements or, if the
    /// state folder has that node's key, by any network or donated folder.
    /// </summary>
    public static bool IsUsedBy(string database, NodeId node, bool hasKey)
    {
        try
        {
            using var connection = new SqliteConnection(Database.ConnectionString(database, SqliteOpenMode.ReadOnly));
            connection.Open();
            return new SqlSession(connection).Scalar(
                "SELECT EXISTS (SELECT 1 FROM record WHERE author = $node AND kind = $kind) " +
                "OR $key AND (EXISTS (SELECT 1 FROM membership) OR EXISTS (SELECT 1 FROM donation))",
                ("$node", node.Hash.ToArray()), ("$kind", (int)RecordKind.Node), ("$key", hasKey)) == 1;
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    private static bool IsBackupNewer(SqlSession session) => session.Scalar(
        """
        SELECT CASE WHEN saved.network = own.network
            THEN EXISTS (SELECT 1 FROM backup.record b LEFT JOIN main.record m USING (author, kind, subject)
                WHERE m.seq IS NULL OR m.seq < b.seq)
            ELSE saved.joined_ms > coalesce(own.joined_ms, 0) END
        FROM backup.membership saved LEFT JOIN main.membership own
        """) == 1;
}
