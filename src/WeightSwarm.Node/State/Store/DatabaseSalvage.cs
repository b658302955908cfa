using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Salvages from a corrupt database the data that neither the disks nor other nodes can restore: the network
/// membership, the donated folders and the owner's settings. Replicas are rediscovered from the disks.
/// </summary>
internal static class DatabaseSalvage
{
    /// <summary>Copies the intact rows into a new, empty database, without modifying the corrupt file.</summary>
    internal static void Salvage(string damaged, Database database)
    {
        new StoredValues(database).DonationsRestored.Save(true);
        if (!File.Exists(damaged) || new FileInfo(damaged).Length == 0) return;
        using var connection = new SqliteConnection(Database.ConnectionString(damaged, SqliteOpenMode.ReadOnly));
        try
        {
            connection.Open();
            // Without this, SQLite reads nothing from a truncated file.
            new SqlSession(connection).Execute("PRAGMA writable_schema = ON");
            new SqlSession(connection).Scalar("SELECT count(*) FROM sqlite_schema");
            foreach (var (table, rows) in DatabaseSchema.ListKept(Kept.BySalvage))
                database.Write(session => Copy(connection, session, table, rows));
        }
        catch (SqliteException)
        {
            DatabasePageSalvage.Salvage(damaged, database);
        }
        // A donated folder that is being returned is removed once it lists no replicas, and none are listed yet.
        database.Write("UPDATE donation SET is_returning = 0");
    }

    /// <summary>Copies the intact rows of one table and returns their number.</summary>
    internal static int Copy(SqliteConnection from, SqlSession to, string table, string check)
    {
        var columns = to.Query($"SELECT name FROM pragma_table_info('{table}')", row => row.GetString(0));
        var insert = $"INSERT OR IGNORE INTO {table} ({string.Join(", ", columns)}) " +
            $"VALUES ({string.Join(", ", columns.Select(column => $"${column}"))})";
        var rows = 0;
        try
        {
            using var command = from.CreateCommand();
            command.CommandText = $"SELECT {string.Join(", ", columns)} FROM {table} WHERE {check}";
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                var values = new object[columns.Count];
                reader.GetValues(values);
                if (values.All(IsPlausible))
                    rows += to.Execute(insert, [.. columns.Select((column, n) => ($"${column}", (object?)values[n]))]);
            }
        }
        catch (SqliteException)
        {
            // The rest of the table is unreadable, or a row was not written by this program.
        }
        return rows;
    }

    /// <summary>
    /// Whether a salvaged value looks intact. Lost bytes mostly read as zeros; valid text has none, and a valid id is
    /// never all zeros.
    /// </summary>
    private static bool IsPlausible(object value) => value switch
    {
        string text => !text.Contains('\0') && !text.Contains('\uFFFD'),
        byte[] { Length: >= 16 } bytes => bytes.AsSpan().ContainsAnyExcept((byte)0),
        _ => true,
    };
}
