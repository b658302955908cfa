using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Serving an owner's files where they are: a link under the state folder gives them the torrent's name, and stamps
/// tell whether they are still what was hashed. Nothing here, or in the engine, ever writes to them.
/// </summary>
internal static class InPlaceFolder
{
    /// <summary>The save folder of a model that is served in place.</summary>
    public static string Of(StateFolder state, Hash256 model) =>
        Path.Combine(state.FolderPath, "in-place", model.ToString());

    /// <summary>The same while some of the files have changed.</summary>
    public static string OfUnchanged(StateFolder state, Hash256 model) => Path.Combine(Of(state, model), "unchanged");

    /// <summary>Makes the link; one that leads elsewhere is replaced.</summary>
    public static void Link(Metainfo metainfo, string ownersFolder, string saveFolder)
    {
        Directory.CreateDirectory(saveFolder);
        var link = Path.Combine(saveFolder, metainfo.Name);
        if (new DirectoryInfo(link).LinkTarget is { } target)
        {
            if (target == ownersFolder) return;
            File.Delete(link);
        }
        Directory.CreateSymbolicLink(link, ownersFolder);
    }

    /// <summary>Deletes the links to an owner's files, and never what they lead to.</summary>
    public static void Unlink(string saveFolder)
    {
        if (Directory.Exists(saveFolder)) Directory.Delete(saveFolder, recursive: true);
    }

    /// <summary>
    /// Makes a folder of links to those files that are there and have not changed: an engine that makes a missing file,
    /// or cuts one that is too long, then does so in there, and never at the owner's.
    /// </summary>
    public static void LinkUnchanged(
        Metainfo metainfo, string ownersFolder, string saveFolder, IReadOnlySet<string> unchanged)
    {
        Unlink(saveFolder);
        foreach (var file in metainfo.Files.Where(file => file.Bytes > 0 && unchanged.Contains(file.Path)))
        {
            var link = Path.Combine(saveFolder, metainfo.Name, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(link)!);
            File.CreateSymbolicLink(link, Path.Combine(ownersFolder, file.Path));
        }
    }

    /// <summary>The model's files that are there now, and what they are.</summary>
    public static ImmutableArray<FileInPlace> StampsNow(Manifest manifest, string folder) =>
    [
        .. manifest.Files.Select(f => (f.Path, Stamp: FileStamp.Of(Path.Combine(folder, f.Path))))
            .Where(f => f.Stamp is { Kind: FileKind.File })
            .Select(f => FileInPlace.Of(f.Path, f.Stamp!.Value)),
    ];

    /// <summary>Where the link of a model leads; null when there is none.</summary>
    public static string? OwnersFolder(string saveFolder) =>
        Directory.EnumerateFileSystemEntries(saveFolder).Select(e => new DirectoryInfo(e).LinkTarget)
            .FirstOrDefault(target => target is not null);

    /// <summary>Which files are no longer what they were; none while all are the same.</summary>
    public static ImmutableArray<FileChange> Changes(string folder, ImmutableArray<FileInPlace> files) =>
        [.. files.Select(file => Change(folder, file)).OfType<FileChange>()];

    /// <summary>
    /// The stamp that a file has now, where it may be the same file all the same: nothing but its inode number is
    /// another, or it is a blob that is named by its hash, which programs touch and fetch again, and never change. Else
    /// null.
    /// </summary>
    public static FileInPlace? Renewed(string folder, FileInPlace file)
    {
        var path = Path.Combine(folder, file.Path);
        if (FileStamp.Of(path) is not { Kind: FileKind.File } now) return null;
        var stamp = FileInPlace.Of(file.Path, now);
        if (stamp == file) return null;
        var isSame = stamp == file with { Inode = stamp.Inode } || stamp.Bytes == file.Bytes && IsNamedByHash(path);
        return isSame ? stamp : null;
    }

    private static bool IsNamedByHash(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.Name is { } name
            && Hash256.TryParseHex(name[(name.LastIndexOfAny(['-', ':']) + 1)..], out _);

    private static FileChange? Change(string folder, FileInPlace file)
    {
        var path = Path.Combine(folder, file.Path);
        if (FileStamp.Of(path) is not { } now)
            return new FileChange(
                file.Path, $"{(new FileInfo(path).LinkTarget is ['/', ..] target ? target : path)} is gone");
        if (now.Bytes != file.Bytes)
            return new FileChange(file.Path, $"{path} has {now.Bytes} bytes, it had {file.Bytes}");
        // An empty file that was made anew is as it was.
        return now.Bytes > 0 && (now.ModifiedNs != file.ModifiedNs || now.Inode != file.Inode)
            ? new FileChange(file.Path, $"{path} was changed or replaced")
            : null;
    }
}

/// <summary>A file that is not what was hashed any more.</summary>
/// <param name="Path">Relative to the owner's folder.</param>
/// <param name="Reason">What has become of it, with its whole path.</param>
internal sealed record FileChange(string Path, string Reason);
