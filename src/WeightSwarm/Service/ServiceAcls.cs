using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>An ACL entry that the service's user needs on a file or folder, given by its real path.</summary>
/// <param name="Path">The file or folder.</param>
/// <param name="Rights">A combination of <see cref="PosixAcl.Read"/> and <see cref="PosixAcl.Search"/>.</param>
internal sealed record ServiceAcl(string Path, int Rights);

/// <summary>
/// Finds and adds the ACL entries that give the service's user access to a user's private folders. Unlike <c>chmod</c>,
/// they give nothing to other users of the machine.
/// </summary>
internal sealed class ServiceAcls(HostMachine machine)
{
    private UnixUser? Service => field ??= machine.FindUser(ServiceInstaller.User);

    /// <summary>
    /// Returns the ACL entries that the service's user still needs to traverse a path's parent folders, such as
    /// /media/USER. The path must contain no symbolic links.
    /// </summary>
    public IReadOnlyList<ServiceAcl> FindToReach(string path) =>
        // Inside a home folder, a bind mount bypasses the parent folders.
        ServicePathRules.IsHome(path) ? [] :
        [
            .. SymlinkPathResolver.ListParents(path).SkipLast(1).Reverse()
                .Where(parent => Directory.Exists(machine.ResolvePath(parent)))
                .Select(parent => new ServiceAcl(parent, PosixAcl.Search)).Where(IsMissing),
        ];

    /// <summary>Returns the ACL entries that the service's user still needs to read the given files.</summary>
    /// <param name="root">The real path of the folder, or of a single file.</param>
    /// <param name="files">The files.</param>
    /// <param name="caller">The user who ran sudo, or null for root. Files that this user cannot read are left
    /// out.</param>
    public IReadOnlyList<ServiceAcl> FindToRead(string root, IEnumerable<string> files, UnixUser? caller)
    {
        var owner = FileOwner.GetUserId(machine.ResolvePath(root));
        var inside = files.Prepend(root).SelectMany(file => ListNeeded(root, file)).Distinct()
            // The folder's owner must not grant access to another user's files.
            .Where(path => FileOwner.GetUserId(machine.ResolvePath(path)) == owner)
            .Select(path => new ServiceAcl(
                path, Directory.Exists(machine.ResolvePath(path)) ? PosixAcl.Read | PosixAcl.Search : PosixAcl.Read))
            .Where(entry => caller?.HasPermission(machine.ResolvePath(entry.Path), entry.Rights) != false);
        return [.. FindToReach(root), .. inside.Where(IsMissing)];
    }

    /// <summary>Lists the files and links in a folder that a filter selects, without following links.</summary>
    public IEnumerable<string> ListSelected(string root, ModelFileFilter filter, string folder = "") =>
        !Directory.Exists(machine.ResolvePath(root)) ? [root]
        : new DirectoryInfo(machine.ResolvePath(Path.Combine(root, folder))).EnumerateFileSystemInfos()
            .Select(entry => (Entry: entry, Path: Path.Combine(folder, entry.Name)))
            .Where(found => filter.GetSkipReason(found.Path, (found.Entry as FileInfo)?.Length) is null)
            .SelectMany(found => found.Entry is DirectoryInfo { LinkTarget: null }
                ? ListSelected(root, filter, found.Path) : [Path.Combine(root, found.Path)]);

    /// <exception cref="CommandException">The file system has no ACLs.</exception>
    public void Add(IEnumerable<ServiceAcl> entries)
    {
        foreach (var (path, rights) in entries)
            try
            {
                PosixAcl.Grant(machine.ResolvePath(path), Service!.Id, rights);
            }
            catch (IOException e)
            {
                var mode = rights == PosixAcl.Search ? "o+x" : "-R o+rX";
                throw new CommandException(ErrorCode.FolderOutOfReach,
                    $"cannot give the service's user access to {e.Message}. To give it to all users instead, run " +
                    $"`sudo chmod {mode} {ShellQuoting.Quote(path)}`, and then repeat this command");
            }
    }

    private bool IsMissing(ServiceAcl entry) =>
        Service?.HasPermission(machine.ResolvePath(entry.Path), entry.Rights) == false;

    /// <summary>
    /// Lists the real paths that the service must access to read a file: the file and its parent folders. A link's
    /// target outside the root is listed only if it is in a model cache's <c>blobs</c> folder, because a downloaded
    /// repository could link to any private file.
    /// </summary>
    private IEnumerable<string> ListNeeded(string root, string file)
    {
        var isDangling = !File.Exists(machine.ResolvePath(file)) && !Directory.Exists(machine.ResolvePath(file));
        if (isDangling || machine.FindRealPath(file) is not { } real) return [];
        var folder = Path.GetDirectoryName(real)!;
        var inside = SymlinkPathResolver.ListParents(real).Prepend(real)
            .Concat(
                SymlinkPathResolver.ListParents(Path.Combine(machine.FindRealPath(Path.GetDirectoryName(file)!)!, "-")))
            .Where(path => Paths.IsWithin(path, root));
        return Path.GetFileName(folder) == "blobs" ? inside.Append(folder).Append(real) : inside;
    }
}
