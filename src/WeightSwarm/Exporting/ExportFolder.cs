using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Reads and writes below another program's model folder (<c>root</c>, an absolute path), with the permissions of each
/// folder's owner. Paths are relative to the root, and are rejected if they would leave it.
/// </summary>
internal sealed class ExportFolder(string root, ExportFolderTree tree)
{
    private const int MaxTextBytes = 1 << 20;

    // Under sudo, the daemon that supplies the names has fewer rights than this process.
    public string Resolve(string path) => path.Split('/').Any(segment => segment is "" or "." or "..")
        ? throw new CommandException(ErrorCode.Refused, $"'{path}' would be outside '{root}'")
        : Path.Combine(root, path);

    public ExportFolder GetSubfolder(string path) => new(Resolve(path), tree);

    public SymlinkSafeFolder CreateParent(string path) => tree.CreateParent(Resolve(path));

    /// <summary>Whether anything exists at the path, including a dangling symbolic link.</summary>
    public bool Exists(string path) => Run(path, at => FileMetadata.Read(at) is not null);

    /// <summary>Returns the size of the regular file that a path leads to; null if there is none.</summary>
    public long? GetSize(string path) =>
        Run<long?>(path, at => FileChangeStamp.Read(at) is { Kind: FileKind.File } file ? file.Bytes : null);

    /// <summary>Opens the regular file that a path leads to; null if there is none.</summary>
    public SafeFileHandle? Open(string path) => GetSize(path) is null
        ? null : Run(path, at => File.OpenHandle(at, share: FileShare.ReadWrite | FileShare.Delete));

    /// <summary>Returns the text of a small regular file; null for anything else.</summary>
    public string? ReadText(string path) =>
        GetSize(path) <= MaxTextBytes ? Run(path, at => Encoding.UTF8.GetString(File.ReadAllBytes(at))) : null;

    /// <summary>Returns the absolute path in a symbolic link, or that of any other file.</summary>
    public string GetTarget(string path) => Run(path, at => new FileInfo(at).LinkTarget) is { } target
        ? Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Resolve(path))!, target)) : Resolve(path);

    /// <summary>Lists the files and links below a folder, relative to it and in ordinal order.</summary>
    public List<string> List(string folder)
    {
        var entries = Run<string[]>(folder, at => Directory.Exists(at) ? Directory.GetFileSystemEntries(at) : []) ?? [];
        List<string> paths = [];
        foreach (var name in entries.Select(entry => Path.GetFileName(entry)).Order(StringComparer.Ordinal))
        {
            var isFolder = Run($"{folder}/{name}", at => Directory.Exists(at) && new FileInfo(at).LinkTarget is null);
            if (isFolder) paths.AddRange(List($"{folder}/{name}").Select(path => $"{name}/{path}"));
            else paths.Add(name);
        }
        return paths;
    }

    /// <summary>Creates a relative symbolic link to an absolute path, unless something is in its place.</summary>
    public void Link(string path, string target)
    {
        if (Exists(path)) return;
        var (folder, name) = (CreateParent(path), Path.GetFileName(path));
        var relative = Path.GetRelativePath(Path.GetDirectoryName(Resolve(path))!, target);
        folder.Run(name, at => File.CreateSymbolicLink(at, relative));
        tree.TransferOwnership(folder, name);
    }

    /// <summary>Creates or replaces a file atomically. A symbolic link is replaced, and never followed.</summary>
    public void WriteText(string path, string text)
    {
        var (folder, name) = (CreateParent(path), Path.GetFileName(path));
        folder.Run($".{Guid.NewGuid():N}.tmp", temporary =>
        {
            try
            {
                using (var file = File.OpenHandle(temporary, FileMode.CreateNew, FileAccess.Write))
                {
                    RandomAccess.Write(file, Encoding.UTF8.GetBytes(text), 0);
                    RandomAccess.FlushToDisk(file);
                }
                File.Move(temporary, folder.GetEntryPath(name), overwrite: true);
                return true;
            }
            finally
            {
                File.Delete(temporary);
            }
        });
        tree.TransferOwnership(folder, name);
    }

    public void Delete(string path) => Run(path, at =>
    {
        File.Delete(at);
        return true;
    });

    private T? Run<T>(string path, Func<string, T> work) =>
        tree.FindParent(Resolve(path)) is { } folder ? folder.Run(Path.GetFileName(path), work) : default;
}
