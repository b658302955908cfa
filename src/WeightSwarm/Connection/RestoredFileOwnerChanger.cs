using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>
/// Gives restored files, owned by the daemon's user, to the user who ran sudo. Requires root. Create it before the
/// restore, because it records which parents of <c>folder</c> (an absolute path) do not exist yet.
/// </summary>
internal sealed class RestoredFileOwnerChanger(string folder)
{
    private readonly string[] _createdParents =
        [.. SymlinkPathResolver.ListParents(folder).Prepend(folder).TakeWhile(path => !Directory.Exists(path))];

    /// <summary>
    /// Gives <paramref name="caller"/> the restored files (relative paths) and the folders created for them. Skips
    /// anything that the daemon's user does not own.
    /// </summary>
    /// <exception cref="IOException">The owner could not be changed.</exception>
    public void TransferOwnership(IReadOnlyList<string> files, uint daemon, uint caller)
    {
        var folders = files.SelectMany(SymlinkPathResolver.ListParents).Where(parent => parent.Length > 0);
        // Contents come first, because a folder's new owner could replace them with links.
        foreach (var path in files.Union(folders).OrderByDescending(entry => entry.Length))
            FileOwner.Change(Path.Combine(folder, path), daemon, caller);
        foreach (var path in _createdParents) FileOwner.Change(path, daemon, caller);
    }
}
