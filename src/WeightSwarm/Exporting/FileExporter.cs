using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Puts one verified file into another program's folder, so that editing it there cannot change the node's copy: as a
/// reflink, else as a read-only hard link if it is large, else as a copy.
/// </summary>
/// <param name="daemon">The user id of the daemon.</param>
/// <param name="alwaysCopies">Whether --copy was given.</param>
/// <param name="tree">The target's folders.</param>
/// <param name="digest">Verifies the bytes.</param>
internal sealed class FileExporter(uint daemon, bool alwaysCopies, TargetTree tree, FileDigest digest)
{
    private const ulong SmallBytes = 1 << 20, SmallTextBytes = 64 << 20;
    private const long MaxReserveBytes = 1L << 30;
    private const UnixFileMode ReadByAll = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const string Alternatives =
        "--copy copies the files, and 'weightswarm env' has programs load them from this node without a copy";

    // Settings and tokenizers, which tools rewrite in place.
    private static readonly string[] _textEndings = [".json", ".txt", ".model", ".tiktoken", ".jinja", ".yaml"];

    /// <summary>The number of the owner's large files that were copied because they are writable.</summary>
    public int OwnersFilesCopied { get; private set; }

    /// <summary>Exports a file that is not empty. It gets its name only after it has been verified.</summary>
    /// <returns>Whether it was copied.</returns>
    /// <exception cref="CliException">It is damaged, cannot be linked, or does not fit.</exception>
    public bool Export(LocatedFileInfo file, UserFolder folder, string name)
    {
        using var source = OpenSource(file);
        var temporary = $".{Guid.NewGuid():N}.tmp";
        try
        {
            var isCopy = Write(file, source, folder, temporary);
            folder.Rename(temporary, name);
            return isCopy;
        }
        finally
        {
            Delete(folder, temporary);
        }
    }

    /// <summary>Verifies a file that an earlier export left, and protects it if it is the node's own.</summary>
    /// <returns>False if it is another file with other bytes.</returns>
    /// <exception cref="CliException">It is the node's file, and damaged.</exception>
    public bool Accept(LocatedFileInfo file, SafeFileHandle existing, UserFolder folder)
    {
        var stamp = FileStamp.Of(existing);
        if (file.Place.Length == 0 || FileStamp.Of(file.Place) is not { } own
            || (own.Device, own.Inode) != (stamp.Device, stamp.Inode))
            return (ulong)stamp.Bytes == file.Bytes && digest.Matches(file, existing);
        digest.Verify(file, existing);
        if (!IsSmall(file) && MayProtect(file, existing)) Protect(existing, folder);
        return true;
    }

    private bool Write(LocatedFileInfo file, SafeFileHandle source, UserFolder folder, string name)
    {
        // Whoever owns the model's folder could have root read any file, and the target's owner can read a partial one.
        if (Session.IsRoot && folder.User != 0 && !file.Donated && FileOwner.Of(source) != folder.User)
            digest.Verify(file, source);
        // Creating it also shows that this user may write here, before root makes a link.
        using (var target = folder.Run(name, path => File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite)))
        {
            var isReflink = !alwaysCopies && HardLink.TryReflink(source, target);
            if (isReflink || alwaysCopies || IsSmall(file) || !IsLinked(file, source, folder))
            {
                if (isReflink) digest.Verify(file, target);
                else Copy(file, source, target, folder);
                RandomAccess.FlushToDisk(target);
                tree.HandOver(folder, name);
                return !isReflink;
            }
        }
        Delete(folder, name);
        var outcome = HardLink.Make(source, folder.At(name), out var reason);
        if (outcome != LinkOutcome.Made) throw Refuse(outcome, file, folder, reason);
        digest.Verify(file, source);
        if (file.Donated) Protect(source, folder);
        return false;
    }

    /// <summary>Whether a large file gets a hard link. The mode of an owner's own file is never changed.</summary>
    private bool IsLinked(LocatedFileInfo file, SafeFileHandle source, UserFolder folder)
    {
        if (FileStamp.Of(source).Device != FileStamp.Of(folder.At("."))?.Device)
            throw Refuse(LinkOutcome.OtherVolume, file, folder, "");
        if (file.Donated)
            return MayProtect(file, source) ? true : throw Refuse(LinkOutcome.NotPermitted, file, folder, "not yours");
        if (WriteProtection.IsSet(source) && FileOwner.Of(source) == tree.GetRecipient(folder)) return true;
        OwnersFilesCopied++;
        return false;
    }

    private static bool MayProtect(LocatedFileInfo file, SafeFileHandle source) =>
        file.Donated && (Session.IsRoot || FileOwner.Of(source) == FileOwner.OwnUser);

    private void Protect(SafeFileHandle file, UserFolder folder)
    {
        WriteProtection.Set(file);
        // The service's files are for its group only, and the other program has to read them.
        if (Session.IsRoot && FileOwner.Of(file) == daemon && tree.GetRecipient(folder) != daemon)
            File.SetUnixFileMode(file, File.GetUnixFileMode(file) | ReadByAll);
    }

    private void Copy(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle target, UserFolder folder)
    {
        var volume = new DriveInfo(folder.At("."));
        // A large copy that nobody asked for must not fill the disk.
        var reserve = alwaysCopies || IsSmall(file) ? 0 : Math.Min(volume.TotalSize / 20, MaxReserveBytes);
        var free = (ulong)Math.Max(0, volume.AvailableFreeSpace - reserve);
        if (free < file.Bytes)
            throw new CliException(
                ExitCode.NoSpace, "no-space",
                $"'{file.Path}' has {ByteSize.FormatCompact(file.Bytes)}, and '{folder.Path}' has room for " +
                $"{ByteSize.FormatCompact(free)}"
                    + (reserve == 0 ? "" : "; a file of your own is linked instead of copied if it is read-only: "
                        + $"`chmod a-w {ShellText.Word(file.Place)}`"));
        digest.Verify(file, source, target);
    }

    private static SafeFileHandle OpenSource(LocatedFileInfo file) =>
        FileStamp.Of(file.Place) is null or { Kind: FileKind.File }
            ? File.OpenHandle(file.Place, share: FileShare.ReadWrite | FileShare.Delete)
            : throw new IOException($"'{file.Place}' is not a regular file");

    private static bool IsSmall(LocatedFileInfo file) => file.Bytes
        < (_textEndings.Contains(Path.GetExtension(file.Path).ToLowerInvariant()) ? SmallTextBytes : SmallBytes);

    private static void Delete(UserFolder folder, string name) => folder.Run(name, path =>
    {
        if (Path.Exists(path)) File.Delete(path);
        return true;
    });

    private static CliException Refuse(
        LinkOutcome outcome, LocatedFileInfo file, UserFolder folder, string reason) => outcome switch
        {
            LinkOutcome.OtherVolume => new CliException(
                ExitCode.Refused, "other-volume",
                $"'{folder.Path}' is on another file system than '{file.Place}', so a file cannot be in both; "
                    + Alternatives),
            LinkOutcome.NotPermitted when !Session.IsRoot => new CliException(
                ExitCode.Refused, "not-permitted",
                $"'{file.Place}' belongs to another user, and may not be linked by you ({reason}): run the same "
                    + "command with sudo; what it makes is yours all the same"),
            _ => new CliException(
                ExitCode.Refused, "no-link",
                $"'{file.Place}' cannot be linked into '{folder.Path}' ({reason}); {Alternatives}"),
        };
}
