using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Decides which symbolic links in a model's folder are followed: those to the model's own files or cache, and those
/// that the user named with <c>--include</c>. A downloaded folder could link to any private file.
/// </summary>
/// <param name="root">The absolute path of the model's folder.</param>
/// <param name="filter">Selects the model's files.</param>
public sealed class ModelLinkPolicy(string root, ModelFileFilter filter)
{
    private readonly string _root = ModelLocation.Resolve(root);

    /// <summary>Returns the error message for a relative path that must not be followed; otherwise null.</summary>
    public string? GetRejection(string path) => filter.IsNamed(path) || FindForeignTarget(path) is not { } target ? null
        : $"{ShellQuoting.Quote(Path.Combine(root, path))} is a symbolic link to {ShellQuoting.Quote(target)}, which " +
            "is outside the model and its cache. Nothing was published: run `add` with " +
            $"--exclude {ShellQuoting.Quote(path)} to leave it out, or with --include {ShellQuoting.Quote(path)} to " +
            "publish it";

    /// <summary>
    /// Returns the real path that the link at a relative path leads to, unless that belongs to the model. Null for a
    /// broken link and for anything but a link.
    /// </summary>
    internal string? FindForeignTarget(string path)
    {
        var link = Path.Combine(_root, path);
        if (filter.FollowsAllLinks || new FileInfo(link).LinkTarget is not { } text
            || LinuxFileSyscalls.RealPath(link) is not { } target) return null;
        var blob = Path.GetFullPath(text, ModelLocation.Resolve(Path.GetDirectoryName(link)!));
        // A parent outside the root was reached through a link that has already been accepted.
        var isOwn = SymlinkPathResolver.ListParents(link).Take(path.Count('/') + 1).Select(ModelLocation.Resolve)
            .Where(folder => !folder.StartsWith(_root + "/", StringComparison.Ordinal))
            .Any(folder => IsSelected(Path.GetRelativePath(folder, target), target)
                || HubCache.IsOwnBlob(folder, blob, target));
        return isOwn ? null : target;
    }

    // A link must not publish a skipped file, such as .env or .git/config, under another name.
    private bool IsSelected(string path, string target) => path.Split('/') is [".git", "annex" or "lfs", "objects", ..]
        || (path.Split('/')[0] != ".."
            && filter.GetSkipReason(path, File.Exists(target) ? new FileInfo(target).Length : null) is null);
}
