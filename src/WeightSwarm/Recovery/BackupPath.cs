using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Recovery;

/// <summary>Interprets the path that a user gives for a backup.</summary>
internal static class BackupPath
{
    public const string DefaultName = "weightswarm-backup.key", FounderName = "weightswarm-founder.key";

    /// <summary>Returns the absolute path of the file; for a folder, that of <paramref name="name"/> in it.</summary>
    /// <exception cref="CommandException">The path is empty, or its folder does not exist.</exception>
    public static string Resolve(string path, string name = DefaultName)
    {
        if (path.Length == 0) throw CommandException.Usage("FILE is empty: specify the path of the backup");
        path = Path.GetFullPath(Directory.Exists(path) ? Path.Combine(path, name) : path);
        if (Path.GetDirectoryName(path) is var folder && !Directory.Exists(folder))
            throw CommandException.Usage($"the folder {folder} does not exist: check that its disk is mounted");
        return path;
    }

    /// <summary>
    /// Like <see cref="Resolve"/>, but in a folder prefers a newer backup of the same node. Version 0.4 asked for
    /// another name for each. In a folder without a backup, finds a founder's key.
    /// </summary>
    public static string FindNewest(string path)
    {
        var file = Resolve(path);
        if (!Directory.Exists(path) || FileAccessCheck.IsReadDenied(path)) return file;
        if (!File.Exists(file) && File.Exists(Resolve(path, FounderName))) return Resolve(path, FounderName);
        if (BackupFile.TryRead(file) is not { } newest) return file;
        foreach (var other in Directory.GetFiles(Path.GetDirectoryName(file)!, "*.key"))
            if (BackupFile.TryRead(other) is { Node: { } node } backup && node.CreatedMs > (newest.Node?.CreatedMs ?? 0)
                && backup.DescribeLoss(newest) is null)
                (file, newest) = (other, backup);
        return file;
    }

    /// <summary>Records that keys are backed up, unless the file dies with its container. Returns warnings.</summary>
    public static List<string> RecordSaved(
        string stateFolder, string path, IEnumerable<BackedUpKey> keys, string hostCommand)
    {
        List<string> warnings = [];
        if (ContainerEnvironment.ExplainNotPersistent(Posix.RealPath(Path.GetDirectoryName(path)!)) is { } reason)
            warnings.Add($"{reason}. To keep a backup, run `{hostCommand}` on the host");
        else BackedUpKeyList.Add(stateFolder, keys);
        if (SecretFiles.IsOpen(path)) warnings.Add($"the mode of {path} lets every user read it");
        return warnings;
    }
}
