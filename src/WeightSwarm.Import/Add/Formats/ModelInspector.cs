using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>Inspects a model's files by reading only their headers.</summary>
public static class ModelInspector
{
    /// <summary>
    /// Inspects the files found by a folder scan. An unreadable file is not an error here, because the hashing step
    /// that follows reports it.
    /// </summary>
    public static ModelInspectionResult Inspect(FolderScanResult scan, CancellationToken cancellation = default)
    {
        var findings = new SortedDictionary<string, FileInspectionResult>(StringComparer.Ordinal);
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        // Configuration files first: they specify how the weights beside them are packed.
        foreach (var file in scan.Files.Where(
            file => ModelFileClassifier.Classify(file.Path, []) == ModelFileKind.Config))
            findings[file.Path] = Inspect(file.Path, [file], new QuantisationConfig(), cancellation);
        foreach (var split in SplitFileSet.FromPaths(files.Keys))
            foreach (var finding in InspectSplitFile(split, files, cancellation))
                findings[finding.Path] = finding;
        foreach (var file in scan.Files)
            if (!findings.ContainsKey(file.Path))
                findings[file.Path] = Inspect(file.Path, [file], GetQuantisation(file.Path, findings), cancellation);
        return ModelInspectionResult.Combine(
            [.. scan.Files.Select(
                file => file.IsFromPublisher ? AsPublished(findings[file.Path]) : findings[file.Path])],
            ListSiblingNames(scan));
    }

    /// <summary>
    /// Inspects a file before its model is downloaded. Without <paramref name="content"/>, only the name is used.
    /// </summary>
    public static FileInspectionResult InspectRemote(string path, long bytes, ReadOnlyMemory<byte>? content = null)
    {
        if (content is not { } data)
            return AsPublished(new() { Path = path, Bytes = bytes, Kind = ModelFileClassifier.Classify(path, []) });
        using var reader = FileRangeReader.FromMemory(data);
        return AsPublished(new ModelFileInspector(path, reader, new QuantisationConfig(), 0, default).Inspect());
    }

    // Junk in a commit is preserved, but macOS's "._model.safetensors" is not a broken weight file.
    private static FileInspectionResult AsPublished(FileInspectionResult file) =>
        ModelFileFilter.Default.GetSkipReason(file.Path, file.Bytes) == FileSkipReason.Junk
            ? new() { Path = file.Path, Bytes = file.Bytes, Hazards = file.Hazards, IsFromPublisher = true }
            : file with { IsFromPublisher = true };

    /// <summary>Parses a GGUF file's header; null if the file cannot be read.</summary>
    internal static GgufParser? ReadGgufHeader(ScannedFile file, CancellationToken cancellation)
    {
        try
        {
            using var bytes = FileRangeReader.Open((file.FullPath, file.Bytes));
            var header = new GgufParser(file.Path, file.Bytes);
            StreamingParserRunner.Run(bytes, header, file.Bytes, cancellation);
            return header;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Lists nearby files that are not part of the model but may indicate an unfinished download. Also looks beside the
    /// scanned file or folder, where tools such as aria2 keep their control files.
    /// </summary>
    private static IEnumerable<string> ListSiblingNames(FolderScanResult scan)
    {
        foreach (var item in scan.SkippedPaths) yield return item.Path;
        foreach (var file in scan.Spare) yield return file.Path;
        if (File.Exists(scan.Root + ".aria2")) yield return Path.GetFileName(scan.Root) + ".aria2";
        if (scan.Files is not [var only]) yield break;
        var folder = Path.GetDirectoryName(only.FullPath)!;
        foreach (var path in Directory.EnumerateFiles(folder, $"*{Path.GetFileName(only.FullPath)}*"))
            if (path != only.FullPath)
                yield return Path.GetRelativePath(scan.Root, path);
    }

    private static QuantisationConfig GetQuantisation(
        string path, SortedDictionary<string, FileInspectionResult> findings)
    {
        var folder = ModelPath.GetFolder(path);
        return findings.GetValueOrDefault(folder + "config.json")?.Quantisation
            ?? findings.GetValueOrDefault("config.json")?.Quantisation ?? new QuantisationConfig();
    }

    /// <summary>
    /// Inspects the parts of a split file as one file, and attaches the results to the first part. If a part is
    /// missing, the content is not inspected.
    /// </summary>
    private static IEnumerable<FileInspectionResult> InspectSplitFile(
        SplitFileSet split, Dictionary<string, ScannedFile> files, CancellationToken cancellation)
    {
        var parts = split.Parts.Select(path => files[path]).ToList();
        var combined = split.Missing.IsEmpty
            ? Inspect(split.OriginalPath, parts, new QuantisationConfig(), cancellation)
            : new FileInspectionResult
            {
                Path = split.OriginalPath,
                Kind = ModelFileClassifier.Classify(split.OriginalPath, [])
            };
        var (needed, fault) = (combined.RequiredFiles, combined.Error);
        // All parts but the last have the same size. If the last has that size too, a further part is missing.
        var isTruncated = fault is not null && fault.Offset >= parts.Sum(part => part.Bytes);
        if (isTruncated && split.NextPath is { } next && parts.TrueForAll(part => part.Bytes == parts[0].Bytes))
            (needed, fault) = ([.. needed, new ExternalFileReference(next, 0)], null);
        var damaged = parts[..^1].Find(part => part.Bytes != parts[0].Bytes) ?? (isTruncated ? parts[^1] : parts[0]);
        foreach (var part in parts)
            yield return combined with
            {
                Path = part.Path,
                Bytes = part.Bytes,
                Tensors = part == parts[0] ? combined.Tensors : TensorTotals.None,
                RequiredFiles = part == parts[0] ? needed : [],
                Error = part == damaged && fault is not null ? fault with { File = part.Path } : null,
                Hazards = part == parts[0] ? [.. combined.Hazards.Select(h => h with { File = part.Path })] : [],
                Note = part == parts[0] ? combined.Note : "",
            };
    }

    private static FileInspectionResult Inspect(
        string path, IEnumerable<ScannedFile> files, QuantisationConfig packing, CancellationToken cancellation)
    {
        try
        {
            using var bytes = FileRangeReader.Open(files.Select(file => (file.FullPath, file.Bytes)));
            return new ModelFileInspector(path, bytes, packing, 0, cancellation).Inspect();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new FileInspectionResult { Path = path, Note = $"cannot be read: {e.Message}" };
        }
    }
}
