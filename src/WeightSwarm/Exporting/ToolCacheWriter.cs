using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Exporting;

/// <summary>
/// Writes a model's files into another program's model folder (<c>root</c>, an absolute path) without replacing
/// existing files.
/// </summary>
internal sealed class ToolCacheWriter(string root, ExportFolderTree tree, FileExporter exporter)
{
    private const int MaxTextBytes = 1 << 20;

    public sealed record ExportFileCounts(int Linked, int Copied, int Kept)
    {
        /// <summary>Optional metadata files not written, because the target folder has a different version.</summary>
        public IReadOnlyList<ToolCacheMetadataFile> ConflictingMetadataFiles { get; init; } = [];

        /// <inheritdoc cref="FileExporter.UserFilesCopied"/>
        public int UserFilesCopied { get; init; }
    }

    /// <summary>Writes missing files and verifies existing ones.</summary>
    /// <exception cref="CliException">Another file is in the way, or a file cannot be exported.</exception>
    public ExportFileCounts Write(ToolCacheLayout layout, CancellationToken cancellation)
    {
        var texts = layout.Texts.Select(
                text => text.OverridingPath is { } path && Exists(ResolvePath(path)) ? text with { Path = path } : text)
            .Where(text => !IsPresent(text)).ToList();
        var conflicts = texts.Where(text => Exists(ResolvePath(text.Path))).ToList();
        if (conflicts.Find(text => text.IsRequired) is { } other) throw CreateConflictError(ResolvePath(other.Path));
        var files = layout.Files.Where(file => !IsPresent(file)).ToList();
        var copied = 0;
        foreach (var file in files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (!Exists(ResolvePath(file.Path)) && ExportFile(file)) copied++;
            if (file.Link.Length > 0) Link(file);
        }
        foreach (var text in texts.Except(conflicts)) Write(ResolvePath(text.Path), text.Text);
        return new ExportFileCounts(files.Count - copied, copied, layout.Files.Length - files.Count)
        {
            ConflictingMetadataFiles = conflicts,
            UserFilesCopied = exporter.UserFilesCopied,
        };
    }

    // A version 0.1 daemon passes on names from peers without validating them.
    private string ResolvePath(string path) => path.Split('/').Any(segment => segment is "" or "." or "..")
        ? throw new CliException(ExitCode.Refused, ErrorCode.BadName, $"'{path}' would be outside '{root}'")
        : Path.Combine(root, path);

    /// <exception cref="CliException">A different file already has this name.</exception>
    private bool IsPresent(ToolCacheFile file)
    {
        var path = ResolvePath(file.Path);
        var link = file.Link.Length > 0 && Exists(ResolvePath(file.Link)) ? ResolvePath(file.Link) : null;
        // The program may already have the file under another hash.
        if (link is not null && GetLinkTarget(link) != path) return CheckExisting(file, link);
        return Exists(path) && CheckExisting(file, path) && (link is not null || file.Link.Length == 0);
    }

    private bool CheckExisting(ToolCacheFile file, string path)
    {
        var folder = tree.FindParent(path)!;
        using var existing =
            folder.Run(Path.GetFileName(path), at => FileChangeStamp.Read(at) is { Kind: FileKind.File }
            ? File.OpenHandle(at, share: FileShare.ReadWrite | FileShare.Delete) : null);
        return existing is not null && exporter.CheckExisting(file.Source, existing, folder)
            ? true : throw CreateConflictError(path);
    }

    private bool IsPresent(ToolCacheMetadataFile text) => Inspect(ResolvePath(text.Path), at =>
        FileChangeStamp.Read(at) is { Kind: FileKind.File, Bytes: <= MaxTextBytes }
            && Encoding.UTF8.GetString(File.ReadAllBytes(at)) is var existing
            && text.SignificantParts.All(part => existing.Contains(part, StringComparison.Ordinal)));

    /// <summary>Whether anything exists at the path, including a dangling symbolic link.</summary>
    private bool Exists(string path) => Inspect(path, at => FileMetadata.Read(at) is not null);

    private string GetLinkTarget(string link) => Inspect(link, at => new FileInfo(at).LinkTarget) is { } target
        ? Path.GetFullPath(Path.Combine(Path.GetDirectoryName(link)!, target)) : link;

    private T? Inspect<T>(string path, Func<string, T> read) =>
        tree.FindParent(path) is { } folder ? folder.Run(Path.GetFileName(path), read) : default;

    /// <returns>Whether the file was copied.</returns>
    private bool ExportFile(ToolCacheFile file)
    {
        var path = ResolvePath(file.Path);
        if (file.Source.Bytes > 0) return exporter.Export(file.Source, tree.CreateParent(path), Path.GetFileName(path));
        Write(path, "");
        return false;
    }

    private void Link(ToolCacheFile file)
    {
        var link = ResolvePath(file.Link);
        if (Exists(link)) return;
        var (folder, name) = (tree.CreateParent(link), Path.GetFileName(link));
        var target = Path.GetRelativePath(Path.GetDirectoryName(link)!, ResolvePath(file.Path));
        folder.Run(name, at => File.CreateSymbolicLink(at, target));
        tree.TransferOwnership(folder, name);
    }

    private void Write(string path, string text)
    {
        var (folder, name) = (tree.CreateParent(path), Path.GetFileName(path));
        using var file = folder.Run(name, at => File.OpenHandle(at, FileMode.CreateNew, FileAccess.Write));
        RandomAccess.Write(file, Encoding.UTF8.GetBytes(text), 0);
        tree.TransferOwnership(folder, name);
    }

    private static CliException CreateConflictError(string path) => new(
        ExitCode.Refused, ErrorCode.Exists,
        $"'{path}' already exists with different content; move it away, or specify another folder");
}
