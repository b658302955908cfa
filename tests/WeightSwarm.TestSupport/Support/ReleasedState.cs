using System.Formats.Tar;
using System.IO.Compression;
using Microsoft.Data.Sqlite;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Support;

/// <summary>
/// Fixtures written by released versions: <c>state</c> is a founder's state folder containing a donation, and
/// <c>own</c> is a model that its owner added. The constants describe the fixture of 61c4e93, which has org/theirs in
/// the donation and org/own in place, with one slice each, plus limits, labels and a decline rule.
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

    /// <summary>
    /// Written by 7ae0314e (0.2.0): org/own in place, and a curator's org/theirs (pinned, four slices) and org/gone
    /// (withdrawn) in the donation, with their recovery metadata. The original files are in folders of those names.
    /// </summary>
    internal const string Version02 = "7ae0314e";

    /// <summary>
    /// Written by 1a2fcbaf (0.3.0): org/own in place; org/theirs (pinned), org/gone (withdrawn) and lab/followed in the
    /// donation; a follow rule and a decline rule. Beside the state are the original files, <c>backup.key</c>,
    /// <c>site</c> and <c>shelf</c>.
    /// </summary>
    internal const string Version03 = "1a2fcbaf";

    /// <summary>A lone node that met <c>donate 20MB --deadline 3s</c>, and later downloaded org/theirs.</summary>
    internal const string Version03Shrunk = "1a2fcbaf-shrunk";

    /// <summary>A lone node with an empty donation, after the deadline of <c>drain --deadline 3s</c>.</summary>
    internal const string Version03Drained = "1a2fcbaf-drained";

    /// <summary>
    /// Written by the package of 7fb6795e (0.4.0): org/own in place; org/theirs (pinned), org/gone and lab/followed in
    /// the donation; a name, a monthly cap, a follow rule and a decline rule. After <c>backup.key</c> was written, the
    /// founder withdrew org/gone, added org/later and raised the target to two.
    /// </summary>
    internal const string Version04 = "7fb6795e";

    /// <summary>
    /// Written by f7dce066 (0.5.0): org/own in place, lab/plain in the donation, and a curator's lab/pooled in
    /// <c>pool</c>, which was on mergerfs and has a file per slice. Those two have three commits each, with proofs; the
    /// originals are in NAME/NUMBER-COMMIT. Their last commits were added after <c>backup.key</c> and
    /// <c>founder.key</c> were written.
    /// </summary>
    internal const string Version05 = "f7dce066";

    /// <summary>
    /// Written by f7dce066: <c>state</c> added the commits <c>0-COMMIT</c> and <c>1-COMMIT</c> of lab/m, and dropped
    /// the second when it joined the network of <c>friend</c>, who had only the first.
    /// </summary>
    internal const string Version05Dropped = "f7dce066-dropped";

    /// <summary>
    /// Written by the package of b5aaa9d6e (0.6.0): org/own in place, and two models with history in the donation. The
    /// founder added lab/chosen, whose commit 0 has a table and a pickle that the lab deleted, 1 has code, and 2 is
    /// tagged v1. A member proposed lab/proposed from its own hub. The originals are in NAME/NUMBER-COMMIT, and
    /// <c>backup.key</c> was written last.
    /// </summary>
    internal const string Version06 = "b5aaa9d6e";

    /// <summary>
    /// Written by the native build of b0d87e420 (0.7.0): org/own in place. The endpoint cached all of a curator's
    /// org/cached, and model-2.bin of org/partly. The download of lab/unfinished stopped after 1.5 MB of model-2.bin.
    /// The original files are in folders of those names.
    /// </summary>
    internal const string Version07 = "b0d87e420";

    /// <summary>
    /// Written by the native build of bb3080fa8 (0.8.0), with a hub at 127.0.0.1:8080. The full donation has the
    /// selections Q4_K_M and Q8_0 of lab/quantised, and the first three of the five slices of lab/arriving, which no
    /// other node has. lab/adopted is shared from the Hugging Face cache in <c>cache</c>. A second node passed an audit
    /// of every slice of the complete models, and then went offline. The original files are in folders of those names.
    /// </summary>
    internal const string Version08 = "bb3080fa8";

    /// <summary>The fixture's original location, which appears in the database's absolute paths.</summary>
    private const string OriginalFolder = "/tmp/weightswarm-released";

    /// <summary>
    /// Unpacks a fixture into an empty folder, rewrites the database's paths, and returns the state folder.
    /// </summary>
    internal static string UnpackInto(string folder, string fixture = "61c4e93")
    {
        var archive = Path.Combine(AppContext.BaseDirectory, "Released", $"state-{fixture}.tar.gz");
        using (var packed = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress))
            TarFile.ExtractToDirectory(packed, folder, overwriteFiles: false);
        var states = Directory.GetFiles(folder, "weightswarm.db", SearchOption.AllDirectories);
        foreach (var database in states) Relocate(Path.GetDirectoryName(database)!, folder);
        return Path.Combine(folder, "state");
    }

    private static void Relocate(string state, string folder)
    {
        using var connection = new SqliteConnection($"Data Source={state}/weightswarm.db;Pooling=False");
        connection.Open();
        Execute(connection, "UPDATE donation SET path = replace(path, $old, $new)", ("$old", OriginalFolder),
            ("$new", folder));
        Execute(connection, "UPDATE local_model SET folder = replace(folder, $old, $new)",
            ("$old", OriginalFolder), ("$new", folder));
        Execute(connection, "UPDATE meta SET key = replace(key, $old, $new)", ("$old", OriginalFolder),
            ("$new", folder));
        // Recreate the links, because an archive must not contain links that point outside it.
        var (own, cache) = (Path.Combine(folder, "own"), Path.Combine(folder, "cache"));
        if (Directory.Exists(own)) LinkInPlace(connection, state, "org--own", own);
        if (Directory.Exists(cache)) LinkCache(connection, state, cache);
    }

    private static void LinkCache(SqliteConnection connection, string state, string cache)
    {
        const string Weights = "model.safetensors";
        var snapshot = Directory.GetDirectories(Path.Combine(cache, "models--lab--adopted", "snapshots")).Single();
        var links = LinkInPlace(connection, state, Path.GetFileName(snapshot), snapshot);
        var blob = File.ResolveLinkTarget(Path.Combine(snapshot, Weights), returnFinalTarget: true)!;
        File.CreateSymbolicLink(Path.Combine(links, "standby", Weights), blob.FullName);
    }

    /// <summary>Links the only model that is shared in place to its files, and returns the link's folder.</summary>
    private static string LinkInPlace(SqliteConnection connection, string state, string name, string files)
    {
        var links = Directory.GetDirectories(Path.Combine(state, "in-place")).Single();
        File.CreateSymbolicLink(Path.Combine(links, name), files);
        // Unpacking changes inodes and times. Update the stamps so that the files do not appear replaced.
        foreach (var path in Directory.EnumerateFiles(files, "*", SearchOption.AllDirectories))
            if (FileChangeStamp.Read(path) is { } stamp)
                Execute(connection, "UPDATE local_file SET mtime_ns = $ns, inode = $inode WHERE path = $path",
                    ("$ns", stamp.ModifiedNs), ("$inode", unchecked((long)stamp.Inode)),
                    ("$path", Path.GetRelativePath(files, path)));
        return links;
    }

    /// <summary>Erases deleted rows, as prolonged use would, and optionally drops the charter.</summary>
    internal static void OverwriteDeletedRows(string state, bool dropCharter)
    {
        File.Delete($"{state}/weightswarm.db.copy");
        using var connection = new SqliteConnection($"Data Source={state}/weightswarm.db;Pooling=False");
        connection.Open();
        if (dropCharter) Execute(connection, "DELETE FROM record WHERE kind = 1; UPDATE membership SET charter = x''");
        Execute(connection, "VACUUM");
    }

    /// <summary>Changes the size of every donation.</summary>
    internal static void SetQuota(string state, long bytes)
    {
        using var connection = new SqliteConnection($"Data Source={state}/weightswarm.db;Pooling=False");
        connection.Open();
        Execute(connection, "UPDATE donation SET quota_bytes = $bytes", ("$bytes", bytes));
    }

    private static void Execute(SqliteConnection connection, string sql, params (string Name, object Value)[] values)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in values) command.Parameters.AddWithValue(name, value);
        command.ExecuteNonQuery();
    }
}
