using System.Buffers.Binary;
using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Recovers rows from a corrupt database whose schema table is lost, as in a truncated small file. In a copy of the
/// file, the first page is replaced with one that defines a single table. That table's root is then pointed at each
/// leaf page in turn, so that SQLite reads any matching rows.
/// </summary>
internal static class DatabasePageSalvage
{
    private const int PageBytes = 4096, SizeOffset = 28; // SQLite file format, section 1.3
    private const int MaxPages = 2_000;
    private const byte TableLeafPage = 0x0D;

    // Conditions that distinguish each table's rows from those of all other tables.
    private static readonly (string Table, string Check)[] _tables =
    [
        ("membership", "typeof(network) = 'blob' AND length(network) = 32 AND typeof(charter) = 'blob'"),
        ("donation", "typeof(id) = 'blob' AND length(id) = 16 AND typeof(path) = 'text' AND typeof(quota_bytes) = " +
            "'integer'"),
        ("label", "typeof(operator) = 'text' AND typeof(site) = 'text' AND typeof(asn) = 'integer' AND " +
            "typeof(country) = 'text' AND length(country) <= 2"),
        ("record", "typeof(author) = 'blob' AND length(author) = 32 AND typeof(kind) = 'integer' AND " +
            "typeof(subject) = 'blob' AND typeof(envelope) = 'blob'"),
        ("decline_rule", "typeof(licence) = 'text' AND typeof(larger_than) = 'integer' AND typeof(name) = 'text' " +
            "AND typeof(hazard) = 'text' AND typeof(reason) = 'text' AND typeof(since_ms) = 'integer'"),
        ("meta", $"typeof(key) = 'text' AND ({MetaKey.GetConditionFor(Kept.BySalvage)})"),
    ];

    /// <summary>
    /// Copies the readable rows of <see cref="_tables"/> into a new, empty database, without modifying the corrupt
    /// file.
    /// </summary>
    internal static void Salvage(string damaged, Database database)
    {
        var (scratch, head) = (database.FilePath + "-pages", database.FilePath + "-head");
        try
        {
            foreach (var (table, check) in _tables)
                database.Write(session =>
                {
                    WriteHead(head, session, table);
                    Assemble(damaged, head, scratch);
                    return Search(scratch, session, table, check);
                });
        }
        finally
        {
            CorruptDatabaseRecovery.Delete(scratch);
            CorruptDatabaseRecovery.Delete(head);
        }
    }

    /// <summary>
    /// Creates a database file that defines only the given table, to supply the new first page. Constraints are
    /// omitted, because their indexes would refer to pages that the damaged database uses for other data.
    /// </summary>
    private static void WriteHead(string head, SqlSession session, string table)
    {
        File.Delete(head);
        var columns = session.Query(
            "SELECT name || CASE WHEN pk = 1 AND type = 'INTEGER' THEN ' INTEGER PRIMARY KEY' ELSE '' END " +
            $"FROM pragma_table_info('{table}')", row => row.GetString(0));
        using var connection = new SqliteConnection(Database.ConnectionString(head, SqliteOpenMode.ReadWriteCreate));
        connection.Open();
        new SqlSession(connection).Execute($"CREATE TABLE {table} ({string.Join(", ", columns)})");
    }

    private static void Assemble(string damaged, string head, string scratch)
    {
        File.Copy(damaged, scratch, overwrite: true);
        using var file = File.Open(scratch, FileMode.Open, FileAccess.ReadWrite);
        var first = File.ReadAllBytes(head)[..PageBytes];
        BinaryPrimitives.WriteUInt32BigEndian(first.AsSpan(SizeOffset), (uint)(file.Length / PageBytes));
        file.Write(first);
        file.SetLength(file.Length / PageBytes * PageBytes);
    }

    private static int Search(string scratch, SqlSession to, string table, string check)
    {
        var rows = 0;
        var leaves = FindLeafPages(scratch);
        using var connection = new SqliteConnection(Database.ConnectionString(scratch, SqliteOpenMode.ReadWrite));
        connection.Open();
        var session = new SqlSession(connection);
        session.Execute("PRAGMA journal_mode = OFF");
        session.Execute("PRAGMA synchronous = OFF");
        foreach (var page in leaves)
        {
            session.Execute("PRAGMA writable_schema = ON");
            session.Execute(string.Create(CultureInfo.InvariantCulture, $"UPDATE sqlite_schema SET rootpage = {page}"));
            session.Execute("PRAGMA writable_schema = RESET");
            rows += DatabaseSalvage.Copy(connection, to, table, check);
        }
        return rows;
    }

    private static List<int> FindLeafPages(string scratch)
    {
        using var file = File.OpenRead(scratch);
        var leaves = new List<int>();
        for (var page = 2; page <= Math.Min(MaxPages, file.Length / PageBytes); page++)
        {
            file.Position = (page - 1L) * PageBytes;
            if (file.ReadByte() == TableLeafPage) leaves.Add(page);
        }
        return leaves;
    }
}
