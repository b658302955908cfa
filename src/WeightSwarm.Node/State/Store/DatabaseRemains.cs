using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// What can still be read of a damaged database: the network, the donations and the owner's settings, which no disk and
/// no other node can give back. What lies on the disks is found there.
/// </summary>
internal static class DatabaseRemains
{
    private static readonly string[] Tables =
    [
        "membership", "invite_peer", "sequence", "label", "limit_rule", "decline_rule", "donation", "record", "peer",
    ];

    /// <summary>Copies row by row what is whole, and leaves out the rest.</summary>
    /// <param name="damaged">The damaged file. It is only read.</param>
    /// <param name="database">Fresh.</param>
    internal static void Save(string damaged, Database database)
    {
        if (!File.Exists(damaged) || new FileInfo(damaged).Length == 0) return;
        using var connection = new SqliteConnection(Database.ConnectionString(damaged, SqliteOpenMode.ReadOnly));
        try
        {
            connection.Open();
            // Without it SQLite reads nothing of a file that is shorter than it should be.
            new SqlSession(connection).Execute("PRAGMA writable_schema = ON");
            new SqlSession(connection).Scalar("SELECT count(*) FROM sqlite_schema");
            foreach (var table in Tables) database.Write(session => Copy(connection, session, table));
        }
        catch (SqliteException)
        {
            DatabasePages.Save(damaged, database);
        }
        // A folder that is given back ends when the store knows nothing in it, and now it knows nothing.
        database.Write("UPDATE donation SET is_returning = 0");
    }

    /// <summary>Copies the rows that are whole of one table; answers how many that were.</summary>
    internal static int Copy(SqliteConnection from, SqlSession to, string table, string check = "true")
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
            // The rest of the table cannot be read, or a row is none that this program has written.
        }
        return rows;
    }

    /// <summary>Where bytes of a file were lost, it mostly reads as zeros: no text and no id has only those.</summary>
    private static bool IsPlausible(object value) => value switch
    {
        string text => !text.Contains('\0') && !text.Contains('\uFFFD'),
        byte[] { Length: >= 16 } bytes => bytes.AsSpan().ContainsAnyExcept((byte)0),
        _ => true,
    };
}
