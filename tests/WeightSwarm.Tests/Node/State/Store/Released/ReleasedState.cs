using System.Formats.Tar;
using System.IO.Compression;
using Microsoft.Data.Sqlite;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Tests.Node.State.Store.Released;

/// <summary>
/// Fixtures that released programs wrote: <c>state</c> is a founder's state folder with a donation in it, and
/// <c>own</c> a model that its owner added. The constants describe the fixture of 61c4e93, which has org/theirs in the
/// donation and org/own in place, each of one slice, and limits, labels and a decline rule.
/// </summary>
internal static class ReleasedState
{
    internal const string Network = "bla5pym2dzinc4xoe42ajz33js76wtwke4egrfvcn7cvb3tweiha";
    internal const string Node = "qgmtduamvbgy2idilfayhzl43wttwylhnt6lp6jpof22tejwfvyq";
    internal const string OwnModel = "9c56aa33696ea41f9880f75e39cb042aefa80e6df21e5e980f539ccabb2ab335";
    internal const string TheirModel = "773d69c46419284206417bbbc6fa063d72ca6331e8fc635edaa3970b1c960fcc";

    /// <summary>
    /// Written by d34b1fd: org/own in place, and a curator's org/theirs, org/commit and org/gone in the donation. The
    /// founder withdrew org/gone. The original files are in folders of those names.
    /// </summary>
    internal const string Schema16 = "d34b1fd";

    /// <summary>The same node after d34b1fd ran through day 400 and deleted its entries.</summary>
    internal const string Schema16Lapsed = "d34b1fd-lapsed";

    /// <summary>Where it lay when it was written: the database has absolute paths.</summary>
    private const string WrittenIn = "/tmp/weightswarm-released";

    /// <summary>
    /// Unpacks both folders into an empty one, and leads the database's paths there; answers the state folder.
    /// </summary>
    internal static string UnpackInto(string folder, string fixture = "61c4e93")
    {
        var archive = Path.Combine(AppContext.BaseDirectory, "Released", $"state-{fixture}.tar.gz");
        using (var packed = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress))
            TarFile.ExtractToDirectory(packed, folder, overwriteFiles: false);
        var state = Path.Combine(folder, "state");
        var own = Path.Combine(folder, "own");
        // An archive must not have a link that leads out of it.
        var links = Directory.GetDirectories(Path.Combine(state, "in-place")).Single();
        File.CreateSymbolicLink(Path.Combine(links, "org--own"), own);
        using var connection = new SqliteConnection($"Data Source={state}/weightswarm.db;Pooling=False");
        connection.Open();
        Run(connection, "UPDATE donation SET path = replace(path, $old, $new)", ("$old", WrittenIn), ("$new", folder));
        Run(connection, "UPDATE local_model SET folder = replace(folder, $old, $new)",
            ("$old", WrittenIn), ("$new", folder));
        // Unpacked files are new ones to the file system; the owner's were not replaced.
        foreach (var path in Directory.EnumerateFiles(own, "*", SearchOption.AllDirectories))
            if (FileStamp.Read(path) is { } stamp)
                Run(connection, "UPDATE local_file SET mtime_ns = $ns, inode = $inode WHERE path = $path",
                    ("$ns", stamp.ModifiedNs), ("$inode", unchecked((long)stamp.Inode)),
                    ("$path", Path.GetRelativePath(own, path)));
        return state;
    }

    /// <summary>Erases deleted rows, as running on for long enough does; optionally the charter too.</summary>
    internal static void OverwriteDeletedRows(string state, bool dropCharter)
    {
        File.Delete($"{state}/weightswarm.db.copy");
        using var connection = new SqliteConnection($"Data Source={state}/weightswarm.db;Pooling=False");
        connection.Open();
        if (dropCharter) Run(connection, "DELETE FROM record WHERE kind = 1; UPDATE membership SET charter = x''");
        Run(connection, "VACUUM");
    }

    private static void Run(SqliteConnection connection, string sql, params (string Name, object Value)[] values)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in values) command.Parameters.AddWithValue(name, value);
        command.ExecuteNonQuery();
    }
}
