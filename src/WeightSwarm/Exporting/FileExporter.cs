using Microsoft.Win32.SafeHandles;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Exports one verified file to another program's folder in such a way that edits there cannot change the node's copy.
/// Uses a reflink if possible; otherwise hard-links a large file read-only and copies a small one. <c>daemon</c> is the
/// daemon's user id, and <c>alwaysCopy</c> is --copy.
/// </summary>
internal sealed class FileExporter(uint daemon, bool alwaysCopy, ExportFolderTree tree, ExportFileVerifier verifier)
{
    private const ulong SmallBytes = 1 << 20, SmallTextBytes = 64 << 20;
    private const long MaxReserveBytes = 1L << 30;
    private const UnixFileMode ReadByAll = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const string UseSudo = "run the same command with sudo; the exported files will still be yours";
    private const string Alternatives =
        "use --copy to copy the files, or 'weightswarm env' to let programs load them from this node without a copy";

    // Limits the temporary files that a killed export leaves behind.
    private const int MaxPendingFiles = 256;

    // Settings and tokenizers, which tools rewrite in place.
    private static readonly string[] _textExtensions = [".json", ".txt", ".model", ".tiktoken", ".jinja", ".yaml"];

    private readonly List<(SymlinkSafeFolder Folder, string Temporary, string Name)> _pending = [];

    /// <summary>Number of the user's own large files copied instead of linked because they are writable.</summary>
    public int UserFilesCopied { get; private set; }

    /// <summary>
    /// Exports a non-empty file, giving it its final name only when it is verified and durable. A small file may get
    /// that name as late as <see cref="Commit"/>. Returns whether it was copied.
    /// </summary>
    /// <exception cref="CommandException">It is damaged, cannot be linked, or does not fit.</exception>
    public bool Export(LocatedFileInfo file, SymlinkSafeFolder folder, string name)
    {
        if (_pending.Count == MaxPendingFiles) Commit();
        using var source = file.Place.Length > 0 ? OpenSource(file.Place) : null;
        var temporary = $".{Guid.NewGuid():N}.tmp";
        var isDeferred = file.Bytes < SmallBytes && FileFlusher.CanFlushVolume(folder.GetEntryPath("."));
        try
        {
            if (source is null) Join(file, folder, temporary);
            var isCopy = source is null || Write(file, source, folder, temporary, flush: !isDeferred);
            if (isDeferred) _pending.Add((folder, temporary, name));
            else folder.Rename(temporary, name);
            return isCopy;
        }
        catch
        {
            Delete(folder, temporary);
            throw;
        }
    }

    /// <summary>Flushes the small files that still lack their final names, and renames them.</summary>
    /// <exception cref="IOException">A name is taken, or the disk is full or faulty. The rest are deleted.</exception>
    public void Commit()
    {
        try
        {
            foreach (var files in _pending.GroupBy(file => file.Folder, file => file.Temporary))
                files.Key.Run(".", _ =>
                {
                    FileFlusher.FlushAll([.. files.Select(files.Key.GetEntryPath)], folders: []);
                    return true;
                });
            foreach (var (folder, temporary, name) in _pending) folder.Rename(temporary, name);
        }
        finally
        {
            foreach (var (folder, temporary, _) in _pending) Delete(folder, temporary);
            _pending.Clear();
        }
    }

    /// <summary>
    /// Verifies a file from an earlier export. If it is a hard link to a large replica file, also makes it read-only.
    /// </summary>
    /// <returns>False if it is an unrelated file with different content.</returns>
    /// <exception cref="CommandException">It is a hard link to the file that this node shares, and is damaged.
    /// </exception>
    public bool CheckExisting(LocatedFileInfo file, SafeFileHandle existing, SymlinkSafeFolder folder)
    {
        var stamp = FileChangeStamp.Read(existing);
        if (file.Place.Length == 0 || FileChangeStamp.Read(file.Place) is not { } own
            || (own.Device, own.Inode) != (stamp.Device, stamp.Inode))
            return (ulong)stamp.Bytes == file.Bytes && verifier.Matches(file, existing);
        verifier.Verify(file, existing);
        if (!IsSmall(file) && MayProtect(file, existing)) Protect(existing, folder);
        return true;
    }

    /// <summary>Hard-links a file that was exported under another name. Returns false if that is impossible.</summary>
    public bool TryShare(LocatedFileInfo file, SafeFileHandle exported, SymlinkSafeFolder folder, string name)
    {
        // The folder's owner could have put any file in its place, for root to link.
        if (!CheckExisting(file, exported, folder)) return false;
        // Creating a file proves that this user may write here.
        var probe = $".{Guid.NewGuid():N}.tmp";
        folder.Run(probe, path => File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write)).Dispose();
        Delete(folder, probe);
        return HardLink.Create(exported, folder.GetEntryPath(name), out _) == HardLinkResult.Created;
    }

    /// <summary>Copies a file that is stored as one file per slice, and so cannot be linked.</summary>
    private void Join(LocatedFileInfo file, SymlinkSafeFolder folder, string name)
    {
        RequireSpace(file, folder);
        using var target = folder.Run(name, path => File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite));
        var offset = 0L;
        foreach (var path in file.Parts)
        {
            using var part = OpenSource(path);
            offset = verifier.Append(file, part, target, offset);
        }
        RandomAccess.SetLength(target, (long)file.Bytes);
        verifier.Verify(file, target);
        RandomAccess.FlushToDisk(target);
        tree.TransferOwnership(folder, name);
    }

    private bool Write(LocatedFileInfo file, SafeFileHandle source, SymlinkSafeFolder folder, string name, bool flush)
    {
        // Verify first: the model folder's owner could make root read any file, and the target's owner can read a
        // partial copy.
        if (CliSession.IsRoot && folder.User != 0 && !file.Donated && FileOwner.GetUserId(source) != folder.User)
            verifier.Verify(file, source);
        // Creating the file also proves that this user may write here, before root creates a link.
        using (var target = folder.Run(name, path => File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite)))
        {
            var isReflink = !alwaysCopy && HardLink.TryReflink(source, target);
            if (isReflink || alwaysCopy || IsSmall(file) || !ShouldLink(file, source, folder))
            {
                if (isReflink) verifier.Verify(file, target);
                else Copy(file, source, target, folder);
                if (flush) RandomAccess.FlushToDisk(target);
                tree.TransferOwnership(folder, name);
                return !isReflink;
            }
        }
        Delete(folder, name);
        var outcome = HardLink.Create(source, folder.GetEntryPath(name), out var reason);
        if (outcome != HardLinkResult.Created) throw CreateLinkError(outcome, file, folder, reason);
        verifier.Verify(file, source);
        if (file.Donated) Protect(source, folder);
        return false;
    }

    /// <summary>
    /// Whether to hard-link a large file instead of copying it. A file in the user's own model folder is linked only if
    /// it is already read-only, because its permissions are never changed.
    /// </summary>
    private bool ShouldLink(LocatedFileInfo file, SafeFileHandle source, SymlinkSafeFolder folder)
    {
        if (FileChangeStamp.Read(source).Device != FileChangeStamp.Read(folder.GetEntryPath("."))?.Device)
            throw CreateLinkError(HardLinkResult.OtherVolume, file, folder, "");
        if (file.Donated)
            return MayProtect(file, source)
                ? true : throw CreateLinkError(HardLinkResult.NotPermitted, file, folder, "you do not own the file");
        if (FileWriteProtection.IsSet(source) && FileOwner.GetUserId(source) == tree.GetRecipient(folder)) return true;
        UserFilesCopied++;
        return false;
    }

    private static bool MayProtect(LocatedFileInfo file, SafeFileHandle source) =>
        file.Donated && (CliSession.IsRoot || FileOwner.GetUserId(source) == FileOwner.CurrentUserId);

    private void Protect(SafeFileHandle file, SymlinkSafeFolder folder)
    {
        FileWriteProtection.Set(file);
        // The service's files are readable only by its group, but the other program must read them.
        if (CliSession.IsRoot && FileOwner.GetUserId(file) == daemon && tree.GetRecipient(folder) != daemon)
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | ReadByAll);
    }

    private void Copy(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle target, SymlinkSafeFolder folder)
    {
        RequireSpace(file, folder);
        verifier.Verify(file, source, target);
    }

    private void RequireSpace(LocatedFileInfo file, SymlinkSafeFolder folder)
    {
        var volume = new DriveInfo(folder.GetEntryPath("."));
        // A large implicit copy must not fill the disk.
        var reserve = alwaysCopy || IsSmall(file) ? 0 : Math.Min(volume.TotalSize / 20, MaxReserveBytes);
        var free = (ulong)Math.Max(0, volume.AvailableFreeSpace - reserve);
        if (free < file.Bytes)
            throw new CommandException(
                ErrorCode.NoSpace,
                $"'{file.Path}' needs {ByteSize.FormatCompact(file.Bytes)}, but '{folder.Path}' has only " +
                $"{ByteSize.FormatCompact(free)} available"
                    + (reserve == 0 || file.Donated ? ""
                        : "; to link your own file instead of copying it, make it read-only: " +
                        $"`chmod a-w {ShellQuoting.Quote(file.Place)}`"));
    }

    private static SafeFileHandle OpenSource(string path)
    {
        try
        {
            return FileChangeStamp.Read(path) is null or { Kind: FileKind.File }
                ? File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete)
                : throw new IOException($"'{path}' is not a regular file");
        }
        catch (UnauthorizedAccessException)
        {
            // Commands reach the daemon as soon as the user is listed in its group, but files need a new login.
            var login = SupplementaryGroupConnector.IsAvailable
                ? $". If you have just joined the group {StateFolder.SystemUser}, you can read it after your next login"
                : "";
            throw new CommandException(ErrorCode.Io, $"you may not read '{path}': {UseSudo}{login}");
        }
    }

    private static bool IsSmall(LocatedFileInfo file) => file.Bytes
        < (_textExtensions.Contains(Path.GetExtension(file.Path).ToLowerInvariant()) ? SmallTextBytes : SmallBytes);

    private static void Delete(SymlinkSafeFolder folder, string name) => folder.Run(name, path =>
    {
        if (Path.Exists(path)) File.Delete(path);
        return true;
    });

    private static CommandException CreateLinkError(
        HardLinkResult outcome, LocatedFileInfo file, SymlinkSafeFolder folder, string reason) => outcome switch
        {
            HardLinkResult.OtherVolume => new CommandException(
                ErrorCode.OtherVolume,
                $"'{folder.Path}' is on a different file system from '{file.Place}', so the file cannot be linked; "
                    + Alternatives),
            HardLinkResult.NotPermitted when !CliSession.IsRoot => new CommandException(
                ErrorCode.NotPermitted,
                $"cannot link '{file.Place}', which belongs to another user ({reason}): {UseSudo}"),
            _ => new CommandException(
                ErrorCode.NoLink, $"'{file.Place}' cannot be linked into '{folder.Path}' ({reason}); {Alternatives}"),
        };
}
