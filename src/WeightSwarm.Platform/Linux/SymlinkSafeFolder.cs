using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// An open folder in which root can write without being redirected by another user's symbolic links. Root takes on the
/// permissions of the folder's owner. If the path led through a user's link, root takes on that user's permissions
/// instead. Processes other than root keep their own permissions.
/// </summary>
public sealed class SymlinkSafeFolder : IDisposable
{
    private const int MaxLinks = 40, TooManyLinks = 40;

    private readonly SafeFileHandle _handle;
    private readonly UnixUser? _linkOwner;
    private readonly Lazy<UnixUser> _user;

    private SymlinkSafeFolder(SafeFileHandle handle, string path, UnixUser? linkOwner)
    {
        (_handle, Path, _linkOwner) = (handle, path, linkOwner);
        _user = new(() => linkOwner
            ?? UnixUser.Find(
                FileOwner.CurrentUserId == 0 ? FileOwner.GetUserId(GetEntryPath(".")) : FileOwner.CurrentUserId));
    }

    /// <summary>The path by which the folder was reached, for messages.</summary>
    public string Path { get; }

    /// <summary>The id of the user whose permissions are used to access this folder.</summary>
    public uint User => _user.Value.Id;

    /// <summary>Opens the file system's root folder, <c>/</c>.</summary>
    public static SymlinkSafeFolder OpenRoot() => new(OpenHandle("/", out _)!, "/", linkOwner: null);

    /// <summary>Returns a path to a file in this folder that stays valid if the folder is moved or replaced.</summary>
    public string GetEntryPath(string name) => $"{LinuxFileSyscalls.GetProcPath(_handle)}/{name}";

    /// <summary>Runs synchronous work on a file in this folder, with the permissions of <see cref="User"/>.</summary>
    /// <exception cref="UnauthorizedAccessException">The user lacks permission.</exception>
    public T Run<T>(string name, Func<string, T> work)
    {
        try
        {
            return UnixUserImpersonation.Run(_user.Value, () => work(GetEntryPath(name)));
        }
        catch (UnauthorizedAccessException e)
        {
            throw CreateAccessDenied(name, _user.Value, e);
        }
        catch (IOException e)
        {
            throw new IOException(e.Message.Replace(GetEntryPath(""), $"{Path.TrimEnd('/')}/"), e.HResult);
        }
    }

    /// <summary>Opens a subfolder, following links; null if there is none.</summary>
    /// <exception cref="IOException">It is not a folder, or its links form a loop.</exception>
    /// <exception cref="UnauthorizedAccessException">A link's owner has no permission to access its target.</exception>
    public SymlinkSafeFolder? Open(string name)
    {
        var links = 0;
        return Open(name, System.IO.Path.Combine(Path, name), _linkOwner, ref links);
    }

    /// <summary>Creates a subfolder.</summary>
    /// <exception cref="IOException">The name already exists, or the disk failed.</exception>
    public void Create(string name) => RunChecked(name, path =>
        LinuxFileSyscalls.GetError(Libc.MakeFolder(path, 0b111_111_111)));

    /// <summary>Renames a file or subfolder in this folder without overwriting an existing one.</summary>
    /// <exception cref="IOException">The new name already exists, or the disk failed.</exception>
    public void Rename(string from, string to) =>
        RunChecked(to, path => LinuxFileSyscalls.RenameNoReplace(GetEntryPath(from), path));

    /// <inheritdoc/>
    public void Dispose() => _handle.Dispose();

    private SymlinkSafeFolder? Open(string name, string displayPath, UnixUser? linkOwner, ref int links)
    {
        var error = 0;
        // Root may enter real folders itself: nobody can plant one that belongs to somebody else.
        var handle = linkOwner is null ? OpenHandle(GetEntryPath(name), out error)
            : UnixUserImpersonation.Run(linkOwner, () => OpenHandle(GetEntryPath(name), out error));
        if (handle is not null) return new SymlinkSafeFolder(handle, displayPath, linkOwner);
        if (error == LinuxFileSyscalls.NotFound) return null;
        if (error == LinuxFileSyscalls.NoAccess) throw CreateAccessDenied(name, linkOwner ?? _user.Value, null);
        if (new FileInfo(GetEntryPath(name)).LinkTarget is not { } target) throw CreateIOException(name, error);
        if (++links > MaxLinks) throw CreateIOException(name, TooManyLinks);
        // Whoever owns the folder can put any link there, including one of root's.
        if (linkOwner is null && FileOwner.CurrentUserId == 0
            && new[] { FileOwner.GetUserId(GetEntryPath(name)), User }.FirstOrDefault(
                id => id != 0) is var owner and not 0)
            linkOwner = UnixUser.Find(owner);
        var current = new SymlinkSafeFolder(
            OpenHandle(target.StartsWith('/') ? "/" : GetEntryPath("."), out error)
            ?? throw CreateIOException(name, error), displayPath,
            linkOwner);
        foreach (var segment in target.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            using var parent = current;
            current = parent.Open(segment, displayPath, parent._linkOwner, ref links);
            if (current is null) break;
        }
        return current;
    }

    private void RunChecked(string name, Func<string, int> call)
    {
        var error = Run(name, call);
        if (error != 0) throw error == LinuxFileSyscalls.NoAccess ? CreateAccessDenied(name, _user.Value, null)
            : CreateIOException(name, error);
    }

    private static SafeFileHandle? OpenHandle(string path, out int error) => LinuxFileSyscalls.Open(
        path, LinuxOpenFlags.PathOnly | LinuxOpenFlags.Current.Folder | LinuxOpenFlags.Current.NoFollow, out error);

    private IOException CreateIOException(string name, int error) =>
        new($"'{System.IO.Path.Combine(Path, name)}': {LinuxFileSyscalls.Describe(error)}", error);

    private UnauthorizedAccessException CreateAccessDenied(string name, UnixUser user, Exception? cause) => new(
        $"user {user.Id} has no access to '{System.IO.Path.Combine(Path, name)}'"
            + (user.Id == FileOwner.CurrentUserId ? ""
                : "; root acts as that user here, because that user owns the folder or a symbolic link to it"),
        cause);
}
