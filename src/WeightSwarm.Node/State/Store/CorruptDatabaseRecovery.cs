using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Details of a recovery from database corruption. Immutable.</summary>
/// <param name="AtMs">Unix milliseconds.</param>
/// <param name="Detail">A description of the corruption.</param>
/// <param name="Aside">The path that the corrupt file was moved to.</param>
/// <param name="CopyMs">The time of the restored backup, Unix milliseconds; null if there was none and the data was
/// salvaged from the corrupt file.</param>
internal sealed record DatabaseRecoveryInfo(long AtMs, string Detail, string Aside, long? CopyMs);

[JsonSerializable(typeof(DatabaseRecoveryInfo))]
internal sealed partial class DatabaseRecoveryJsonContext : JsonSerializerContext;

/// <summary>
/// Replaces a corrupt database with its backup or, if there is none, with whatever can be salvaged. The corrupt file is
/// set aside. Replicas listed in the new database are re-verified before they are trusted.
/// </summary>
/// <remarks>
/// The replacement is completed at the backup's path before the corrupt file is touched, so that after a crash the next
/// start finds it there.
/// </remarks>
internal static class CorruptDatabaseRecovery
{
    internal const string CopySuffix = ".copy", UnfinishedSuffix = ".copy.tmp";

    private const string AsideSuffix = ".damaged-";
    private const int MaxAside = 3;

    private static readonly string[] _fileSuffixes = ["", "-wal", "-shm"];

    /// <summary>Whether the database file is missing or empty although a backup exists.</summary>
    internal static bool IsLost(string path) =>
        File.Exists(path + CopySuffix) && (!File.Exists(path) || new FileInfo(path).Length == 0);

    /// <summary>Replaces the corrupt database with a healthy one. The time is in Unix milliseconds.</summary>
    /// <exception cref="DatabaseCorruptException">The corrupt file cannot be set aside.</exception>
    internal static void Run(string path, DatabaseCorruptException damage, long nowMs)
    {
        try
        {
            var copy = path + CopySuffix;
            var copyMs = IsHealthy(copy) ? ToUnixMs(File.GetLastWriteTimeUtc(copy)) : (long?)null;
            if (copyMs is null) CreateFromSalvage(path, copy);
            var aside = PrepareAsidePath(path);
            MarkUnverified(copy, new DatabaseRecoveryInfo(nowMs, damage.Detail, aside, copyMs));
            // Move the database first: without its log it would look like an intact older version.
            foreach (var suffix in _fileSuffixes)
                if (File.Exists(path + suffix))
                    File.Move(path + suffix, aside + suffix);
            File.Move(copy, path);
            FileFlusher.FlushFolder(Path.GetDirectoryName(path)!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException
            or NodeStoreException)
        {
            throw new DatabaseCorruptException(
                path, damage.Detail, $"The damaged file cannot be replaced: {e.Message.TrimEnd('.')}. Check the " +
                "disk, the free space and the permissions of its folder, and start the daemon again", e);
        }
    }

    /// <summary>Returns the details of the last recovery; null if there was none or it was cleared.</summary>
    internal static DatabaseRecoveryInfo? Read(Database database) =>
        database.Read(session => session.GetMetaText(MetaKey.Rescue)) is { } json
            ? JsonSerializer.Deserialize(json, DatabaseRecoveryJsonContext.Default.DatabaseRecoveryInfo) : null;

    /// <summary>Clears the record of the last recovery and deletes the corrupt files that were set aside.</summary>
    internal static void Clear(Database database)
    {
        database.SetMeta(MetaKey.Rescue, null);
        foreach (var aside in ListAsideFiles(database.FilePath)) Delete(aside);
    }

    private static bool IsHealthy(string copy)
    {
        try
        {
            return DatabaseIntegrityCheck.CheckAndGetVersion(copy) > 0;
        }
        catch (DatabaseCorruptException)
        {
            return false;
        }
    }

    private static void CreateFromSalvage(string path, string copy)
    {
        var unfinished = path + UnfinishedSuffix;
        Delete(copy);
        Delete(unfinished);
        using (var database = Database.Open(unfinished)) DatabaseSalvage.Salvage(path, database);
        File.Move(unfinished, copy);
    }

    /// <summary>
    /// Makes the node re-verify all replicas before it advertises them, both in donated folders and in the user's own
    /// files.
    /// </summary>
    private static void MarkUnverified(string copy, DatabaseRecoveryInfo rescue)
    {
        const string inPlace = "(SELECT id FROM local_model WHERE donation IS NULL)";
        using var database = Database.Open(copy);
        database.Write(session =>
        {
            session.Execute("DELETE FROM donation_generation");
            session.Execute("DELETE FROM scrub_cursor");
            session.Execute(
                "INSERT INTO doubted_slice (local_model, slice, since_ms) SELECT local_model, slice, $now " +
                $"FROM local_slice WHERE local_model IN {inPlace} ON CONFLICT DO NOTHING", ("$now", rescue.AtMs));
            session.Execute($"DELETE FROM local_slice WHERE local_model IN {inPlace}");
            session.Execute($"DELETE FROM scrub_read WHERE local_model IN {inPlace}");
            return session.SetMeta(
                MetaKey.Rescue,
                JsonSerializer.Serialize(rescue, DatabaseRecoveryJsonContext.Default.DatabaseRecoveryInfo));
        });
    }

    /// <summary>
    /// Returns an unused path to move a corrupt database to. Deletes the oldest such files so as not to fill a failing
    /// disk.
    /// </summary>
    private static string PrepareAsidePath(string path)
    {
        var known = ListAsideFiles(path);
        foreach (var old in known.SkipLast(MaxAside - 1)) Delete(old);
        return $"{path}{AsideSuffix}{known.Select(ParseAsideNumber).DefaultIfEmpty(0).Max() + 1}";
    }

    private static List<string> ListAsideFiles(string path) =>
    [
        .. Directory.EnumerateFiles(Path.GetDirectoryName(path)!, Path.GetFileName(path) + AsideSuffix + "*")
            .Where(file => ParseAsideNumber(file) > 0).OrderBy(ParseAsideNumber),
    ];

    private static int ParseAsideNumber(string aside) =>
        int.TryParse(aside.AsSpan(aside.LastIndexOf('-') + 1), out var number) ? number : 0;

    /// <summary>Deletes a database together with its -wal and -shm files.</summary>
    internal static void Delete(string database)
    {
        foreach (var suffix in _fileSuffixes) File.Delete(database + suffix);
    }

    private static long ToUnixMs(DateTime utc) => new DateTimeOffset(utc).ToUnixTimeMilliseconds();
}
