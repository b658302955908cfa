using System.Text.Json;
using Microsoft.Data.Sqlite;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Takes the place of a damaged database: by its copy, or without one by what can still be read of it. The damaged file
/// is set aside. Nothing that the new one says of a disk is relied on before it was read again.
/// </summary>
/// <remarks>
/// The new file is complete before the damaged one is touched, and lies under the copy's name until it takes its place:
/// an end between two steps leaves a file that the next start finds.
/// </remarks>
internal static class DatabaseRescue
{
    internal const string CopySuffix = ".copy", UnfinishedSuffix = ".copy.tmp";

    private const string AsideSuffix = ".damaged-", RescueKey = "rescue";
    private const int MaxAside = 3;

    private static readonly string[] Companions = ["", "-wal", "-shm"];

    /// <summary>Whether the file is gone or empty though there is a copy of it.</summary>
    internal static bool IsLost(string path) =>
        File.Exists(path + CopySuffix) && (!File.Exists(path) || new FileInfo(path).Length == 0);

    /// <summary>A healthy database lies at <paramref name="path"/> when this returns.</summary>
    /// <param name="path">The damaged database.</param>
    /// <param name="damage">What is wrong with it.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <exception cref="StoreCorruptException">It cannot be set aside.</exception>
    internal static void Run(string path, StoreCorruptException damage, long nowMs)
    {
        try
        {
            var copy = path + CopySuffix;
            var copyMs = IsHealthy(copy) ? Milliseconds(File.GetLastWriteTimeUtc(copy)) : (long?)null;
            if (copyMs is null) MakeFromRemains(path, copy);
            var aside = NextAside(path);
            Distrust(copy, new StoreRescue(nowMs, damage.Detail, aside, copyMs));
            // The database first: without its log it would pass for an older one that is whole.
            foreach (var companion in Companions)
                if (File.Exists(path + companion))
                    File.Move(path + companion, aside + companion);
            File.Move(copy, path);
            Durable.FlushFolder(Path.GetDirectoryName(path)!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException)
        {
            throw new StoreCorruptException(
                path, damage.Detail, $"It cannot be set aside: {e.Message.TrimEnd('.')}. Look at the disk, the free " +
                "space and the permissions of its folder, and start the daemon again", e);
        }
    }

    /// <summary>How the database came to be; null when it was never rescued, or that is long ago.</summary>
    internal static StoreRescue? Read(Database database) => database.Read(session => session.QueryOne(
        "SELECT value FROM meta WHERE key = $key",
        row => JsonSerializer.Deserialize(row.GetString(0), RescueJson.Default.StoreRescue)!, ("$key", RescueKey)));

    /// <summary>Forgets that the database was rescued, and deletes the damaged files.</summary>
    internal static void Forget(Database database)
    {
        database.Write("DELETE FROM meta WHERE key = $key", ("$key", RescueKey));
        foreach (var aside in Asides(database.FilePath)) Delete(aside);
    }

    private static bool IsHealthy(string copy)
    {
        try
        {
            return DatabaseCheck.VersionOf(copy) > 0;
        }
        catch (StoreCorruptException)
        {
            return false;
        }
    }

    private static void MakeFromRemains(string path, string copy)
    {
        var unfinished = path + UnfinishedSuffix;
        Delete(copy);
        Delete(unfinished);
        using (var database = Database.Open(unfinished)) DatabaseRemains.Save(path, database);
        File.Move(unfinished, copy);
    }

    /// <summary>
    /// A donation whose generation is not known is read before anything in it is vouched for. So are an owner's files:
    /// their slices are put in doubt here.
    /// </summary>
    private static void Distrust(string copy, StoreRescue rescue)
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
            return session.Execute(
                "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $value)",
                ("$key", RescueKey), ("$value", JsonSerializer.Serialize(rescue, RescueJson.Default.StoreRescue)));
        });
    }

    /// <summary>A free name. Of many damaged files the oldest are deleted: a dying disk is not to be filled.</summary>
    private static string NextAside(string path)
    {
        var known = Asides(path);
        foreach (var old in known.SkipLast(MaxAside - 1)) Delete(old);
        return $"{path}{AsideSuffix}{known.Select(NumberOf).DefaultIfEmpty(0).Max() + 1}";
    }

    private static List<string> Asides(string path) =>
    [
        .. Directory.EnumerateFiles(Path.GetDirectoryName(path)!, Path.GetFileName(path) + AsideSuffix + "*")
            .Where(file => NumberOf(file) > 0).OrderBy(NumberOf),
    ];

    private static int NumberOf(string aside) =>
        int.TryParse(aside.AsSpan(aside.LastIndexOf('-') + 1), out var number) ? number : 0;

    /// <summary>Deletes a database with all that SQLite has put beside it.</summary>
    internal static void Delete(string database)
    {
        foreach (var companion in Companions) File.Delete(database + companion);
    }

    private static long Milliseconds(DateTime utc) => new DateTimeOffset(utc).ToUnixTimeMilliseconds();
}
