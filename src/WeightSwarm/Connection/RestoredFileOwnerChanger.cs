using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>Gives restored files, owned by the daemon's user, to the user who ran sudo. Requires root.</summary>
internal sealed class RestoredFileOwnerChanger
{
    private readonly string _folder;
    private readonly string[] _createdParents;

    /// <summary>Records which parents of the target folder (an absolute path) do not exist yet.</summary>
    public RestoredFileOwnerChanger(string folder)
    {
        _folder = folder;
        _createdParents = [.. GetSelfAndParents(folder).TakeWhile(path => !Directory.Exists(path))];
    }

    /// <summary>
    /// Gives <paramref name="caller"/> the restored files (relative paths) and the folders created for them. Skips
    /// anything that the daemon's user does not own.
    /// </summary>
    /// <exception cref="IOException">The owner could not be changed.</exception>
    public void TransferOwnership(IReadOnlyList<string> files, uint daemon, uint caller)
    {
        var folders = files.SelectMany(GetParentFolders).Distinct();
        foreach (var path in files.Concat(folders))
            FileOwner.Change(Path.Combine(_folder, path), daemon, caller);
        foreach (var path in _createdParents) FileOwner.Change(path, daemon, caller);
    }

    private static IEnumerable<string> GetSelfAndParents(string folder)
    {
        for (var at = folder; at is not null; at = Path.GetDirectoryName(at)) yield return at;
    }

    private static IEnumerable<string> GetParentFolders(string file) =>
        GetSelfAndParents(file).Skip(1).TakeWhile(folder => folder.Length > 0);
}
