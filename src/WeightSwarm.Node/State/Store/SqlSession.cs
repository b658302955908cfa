using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace WeightSwarm.Node.State.Store;

/// <summary>Runs the statements of one unit of work. Valid only inside <see cref="Database"/>'s lock.</summary>
public sealed class SqlSession(SqliteConnection connection)
{
    /// <summary>Runs <paramref name="work"/> in a transaction, and rolls back if it throws.</summary>
    internal T InTransaction<T>(Func<T> work)
    {
        // SqliteTransaction is left unusable when SQLite rolls back by itself, as on a full disk.
        Execute("BEGIN IMMEDIATE");
        try
        {
            var result = work();
            Execute("COMMIT");
            return result;
        }
        catch
        {
            if (raw.sqlite3_get_autocommit(connection.Handle) == 0) Execute("ROLLBACK");
            throw;
        }
    }

    /// <summary>Runs one statement and returns the number of rows changed.</summary>
    internal int Execute(string sql, params (string Name, object? Value)[] values)
    {
        using var command = Prepare(sql, values);
        return command.ExecuteNonQuery();
    }

    /// <summary>Runs one prepared statement for each item.</summary>
    internal void ExecuteEach<T>(string sql, IEnumerable<T> items, Func<T, (string Name, object? Value)[]> bind)
    {
        using var command = Prepare(sql, []);
        foreach (var item in items)
        {
            command.Parameters.Clear();
            foreach (var (name, value) in bind(item)) command.Parameters.AddWithValue(name, value ?? DBNull.Value);
            command.ExecuteNonQuery();
        }
    }

    internal List<T> Query<T>(string sql, Func<SqliteDataReader, T> map, params (string Name, object? Value)[] values)
    {
        var rows = new List<T>();
        Visit(sql, row => rows.Add(map(row)), values);
        return rows;
    }

    /// <summary>Runs a query without collecting its rows, and returns their number.</summary>
    internal int Visit(string sql, Action<SqliteDataReader> visit, params (string Name, object? Value)[] values)
    {
        using var command = Prepare(sql, values);
        using var reader = command.ExecuteReader();
        var rows = 0;
        for (; reader.Read(); rows++) visit(reader);
        return rows;
    }

    /// <summary>Runs a query and maps the first row; null if there is none.</summary>
    internal T? QueryOne<T>(string sql, Func<SqliteDataReader, T> map, params (string Name, object? Value)[] values)
        where T : class
    {
        using var command = Prepare(sql, values);
        using var reader = command.ExecuteReader();
        return reader.Read() ? map(reader) : null;
    }

    /// <summary>Returns the first column of the first row as an integer, or null.</summary>
    internal long? Scalar(string sql, params (string Name, object? Value)[] values)
    {
        using var command = Prepare(sql, values);
        return command.ExecuteScalar() is long number ? number : null;
    }

    private SqliteCommand Prepare(string sql, (string Name, object? Value)[] values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in values) command.Parameters.AddWithValue(name, value ?? DBNull.Value);
        return command;
    }
}
