using WeightSwarm.Control.Client;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Connection;

/// <summary>
/// The user on whose behalf a restore reads or writes its target folder, and that user's access to it.
/// </summary>
/// <param name="User">The user; null for this process's own rights.</param>
/// <param name="Folder">The absolute path of the restore's folder.</param>
/// <param name="IsDenied">Whether the user lacks the permission that the restore needs.</param>
internal sealed record RestoreTargetPermissions(UnixUser? User, string Folder, bool IsDenied)
{
    /// <summary>User id of the owner of the target folder or its nearest existing parent; null if unknown.</summary>
    public uint? FolderOwner { get; private init; }

    /// <summary>Whether the path leads through a symbolic link that a user other than root controls.</summary>
    public bool HasUserLink { get; private init; }

    /// <summary>Whether only root can modify or replace the existing folders on the path to the target.</summary>
    public bool IsRootOnly { get; private init; }

    /// <summary>
    /// Chooses the user whose permissions the restore uses. Under sudo, that is the invoking user. If root itself
    /// restores below a folder that another user owns, it is the owner of the deepest such folder: writing there as
    /// root is unsafe, because that owner could replace anything below with a symbolic link.
    /// </summary>
    public static RestoreTargetPermissions Choose(string folder, bool onlyReads, CliSession session)
    {
        var existing = SymlinkPathResolver.ListParents(folder).Prepend(folder).Select(Inspect)
            .OfType<(uint Owner, bool IsLink)>()
            .ToList();
        var user = session.SudoUser?.User
            ?? (CliSession.IsRoot && !onlyReads && existing.Find(entry => entry.Owner != 0).Owner is var owner and not 0
                ? UnixUser.Find(owner) : null);
        var isRootOnly =
            CliSession.IsRoot && existing.TrueForAll(entry => entry.Owner == 0) && IsClosedToOthers(folder);
        using var rights = UnixUserImpersonation.Become(user);
        return new RestoreTargetPermissions(user, folder, StreamingRestoreClient.IsDenied(folder, onlyReads))
        {
            FolderOwner = existing is [var nearest, ..] ? nearest.Owner : null,
            HasUserLink = existing.Exists(entry => entry is { IsLink: true, Owner: not 0 }),
            IsRootOnly = isRootOnly,
        };
    }

    public CommandException CreateDeniedError()
    {
        var name = User?.Name ?? Environment.UserName;
        var owner = name.Length > 0 ? name : $"{User?.Id ?? FileOwner.CurrentUserId}";
        var own = ShellQuoting.Quote(Path.Exists(Folder) ? Path.Combine(Folder, "restored") : Folder);
        return new CommandException(ErrorCode.NotWritable,
            $"the user '{owner}' cannot write to '{Folder}': choose another folder" + (HasUserLink ? ""
                : $", or create a folder for that user with `sudo install -d -o {ShellQuoting.Quote(owner)} {own}` " +
                    "and restore into it"));
    }

    private static bool IsClosedToOthers(string folder)
    {
        var real = SymlinkPathResolver.FindNearestExisting(folder);
        if (!Directory.Exists(real)) return false;
        real = SymlinkPathResolver.Resolve(real);
        // In a sticky folder such as /tmp, others cannot replace root's entries.
        return SymlinkPathResolver.ListParents(real).Prepend(real).All(path => FileOwner.GetUserId(path) == 0
            && File.GetUnixFileMode(path) is var mode
            && ((mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) == 0
                || (path != real && mode.HasFlag(UnixFileMode.StickyBit))));
    }

    private static (uint Owner, bool IsLink)? Inspect(string path)
    {
        try
        {
            return FileMetadata.Read(path) is { } entry
                ? (FileOwner.GetUserId(path), entry.Kind == FileKind.Link) : null;
        }
        catch (IOException)
        {
            // A parent denies access; a user's FUSE mount does so even to root.
            return null;
        }
    }
}
