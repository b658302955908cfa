using Microsoft.Data.Sqlite;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>Test helpers for a store's database files.</summary>
internal static class StoreFiles
{
    internal static readonly ManualTime Time = new(1_800_000_000_000);

    private static readonly string[] _suffixes = ["", "-wal"];

    internal static NodeStore Open(TempFolder folder) => NodeStore.Open(folder.Root, Time);

    internal static string GetDatabasePath(TempFolder folder) => folder.At(NodeStore.DatabaseName);

    /// <summary>Copies the database files to a new folder, as a process crash would leave them.</summary>
    internal static TempFolder SnapshotAsCrashed(TempFolder folder)
    {
        var copy = new TempFolder();
        foreach (var suffix in _suffixes)
            if (File.Exists(GetDatabasePath(folder) + suffix))
                File.Copy(GetDatabasePath(folder) + suffix, GetDatabasePath(copy) + suffix);
        return copy;
    }

    /// <summary>Hashes the database and its log. An empty log and the -shm file hold no data and are ignored.</summary>
    internal static string ComputeFingerprint(TempFolder folder) =>
        string.Join(' ', _suffixes.Select(suffix => HashFile(GetDatabasePath(folder) + suffix)));

    private static string HashFile(string path) =>
        File.Exists(path) && new FileInfo(path).Length > 0 ? $"{Hash256.Compute(File.ReadAllBytes(path))}" : "-";

    /// <summary>
    /// Runs SQL directly on the file. Opens a temporary store first, to initialise the SQLite provider.
    /// </summary>
    internal static List<string> RunSql(string path, params string[] statements)
    {
        using (var folder = new TempFolder())
            Open(folder).Dispose();
        using var connection = new SqliteConnection($"Data Source={path};Pooling=False");
        connection.Open();
        var rows = new List<string>();
        foreach (var statement in statements)
        {
            using var command = connection.CreateCommand();
            command.CommandText = statement;
            using var reader = command.ExecuteReader();
            while (reader.Read())
                rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(n => reader.GetValue(n))));
        }
        return rows;
    }
}
