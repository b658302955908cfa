using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;

namespace WeightSwarm.Node.State.Store;

/// <summary>Creates the schema from Schema.sql, or runs the migrations above the file's user_version.</summary>
internal static partial class DatabaseSchema
{
    /// <summary>The SQLite application id ("WSwm"), which marks a database as belonging to this program.</summary>
    internal const int ApplicationId = 0x5753776D;

    private static readonly SortedDictionary<int, string> _migrations = ReadMigrations();

    /// <summary>The schema version that this program writes.</summary>
    internal static int LatestVersion { get; } = _migrations.Keys.Max();

    /// <summary>How each table except <c>meta</c> is kept, as declared in Schema.sql.</summary>
    internal static IReadOnlyDictionary<string, Kept> Tables { get; } = TableRegex().Matches(Read("Schema.sql"))
        .ToDictionary(match => match.Groups["table"].Value, match => Enum.Parse<Kept>(match.Groups["kept"].Value));

    /// <summary>Lists the tables with rows that are kept in the given way, and the SQL condition for those.</summary>
    internal static IEnumerable<(string Table, string Rows)> ListKept(Kept kept) =>
        Tables.Where(table => table.Value.HasFlag(kept)).Select(table => (table.Key, "true"))
            .Append(("meta", MetaKey.GetConditionFor(kept)));

    /// <summary>
    /// Initialises a new file (version 0) or migrates an older one, in one transaction. The connection must be open and
    /// have no active transaction.
    /// </summary>
    internal static void Apply(SqliteConnection connection, int version)
    {
        if (version == LatestVersion) return;
        var scripts = version == 0 ? [Read("Schema.sql")]
            : _migrations.Where(m => m.Key > version).Select(m => m.Value);
        var session = new SqlSession(connection);
        session.InTransaction(() =>
        {
            foreach (var script in scripts) session.Execute(script);
            session.Execute($"PRAGMA application_id = {ApplicationId}");
            return session.Execute(
                string.Create(CultureInfo.InvariantCulture, $"PRAGMA user_version = {LatestVersion}"));
        });
    }

    private static SortedDictionary<int, string> ReadMigrations()
    {
        const string prefix = "Migrations/";
        var names = Assembly.GetExecutingAssembly().GetManifestResourceNames()
            .Where(n => n.StartsWith(prefix, StringComparison.Ordinal));
        var migrations = new SortedDictionary<int, string>();
        foreach (var name in names)
            migrations.Add(int.Parse(name.AsSpan(prefix.Length, 4), CultureInfo.InvariantCulture), Read(name));
        return migrations;
    }

    private static string Read(string resource)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(resource)
            ?? throw new InvalidOperationException($"the resource {resource} is missing from this build");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"-- Kept\.(?<kept>\w+).*\nCREATE TABLE (?<table>\w+)")]
    private static partial Regex TableRegex();
}
