using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Inspects a model's files by reading only their headers.</summary>
internal static class ModelInspector
{
    /// <summary>
    /// Inspects the files of a complete scan. An unreadable file is not a fault here: hashing, which comes next,
    /// reports it.
    /// </summary>
    /// <exception cref="OperationCanceledException">The inspection was cancelled.</exception>
    public static ModelFacts Inspect(FolderScanResult scan, CancellationToken cancellation = default)
    {
        var findings = new SortedDictionary<string, FileFinding>(StringComparer.Ordinal);
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        // Configuration files first: they specify how the weights beside them are packed.
        foreach (var file in scan.Files.Where(file => FileForms.Of(file.Path, []) == FileForm.Config))
            findings[file.Path] = Inspect(file.Path, [file], new Quantisation(), cancellation);
        foreach (var cut in PartSet.Of(files.Keys))
            foreach (var finding in Parts(cut, files, cancellation))
                findings[finding.Path] = finding;
        foreach (var file in scan.Files)
            if (!findings.ContainsKey(file.Path))
                findings[file.Path] = Inspect(file.Path, [file], PackingOf(file.Path, findings), cancellation);
        return ModelFacts.Of([.. scan.Files.Select(file => findings[file.Path])], NamesBeside(scan));
    }

    /// <summary>
    /// Lists names outside the model that may indicate an incomplete download. aria2 keeps a folder's control file
    /// beside the folder, and the scan of a single file lists no other names.
    /// </summary>
    private static IEnumerable<string> NamesBeside(FolderScanResult scan)
    {
        foreach (var item in scan.LeftOut) yield return item.Path;
        foreach (var file in scan.Spare) yield return file.Path;
        if (File.Exists(scan.Root + ".aria2")) yield return Path.GetFileName(scan.Root) + ".aria2";
        if (scan.Files is not [var only]) yield break;
        var folder = Path.GetDirectoryName(only.FullPath)!;
        foreach (var path in Directory.EnumerateFiles(folder, $"*{Path.GetFileName(only.FullPath)}*"))
            if (path != only.FullPath)
                yield return Path.GetRelativePath(scan.Root, path);
    }

    private static Quantisation PackingOf(string path, SortedDictionary<string, FileFinding> findings)
    {
        var folder = path[..(path.LastIndexOf('/') + 1)];
        return findings.GetValueOrDefault(folder + "config.json")?.Packing
            ?? findings.GetValueOrDefault("config.json")?.Packing ?? new Quantisation();
    }

    /// <summary>
    /// Inspects the parts of a split file as one file, and reports the results on the first part. If a part is missing,
    /// the others are only counted.
    /// </summary>
    private static IEnumerable<FileFinding> Parts(
        PartSet cut, Dictionary<string, ScannedFile> files, CancellationToken cancellation)
    {
        var parts = cut.Parts.Select(path => files[path]).ToList();
        var whole = cut.Missing.IsEmpty
            ? Inspect(cut.Whole, parts, new Quantisation(), cancellation)
            : new FileFinding { Path = cut.Whole, Form = FileForms.Of(cut.Whole, []) };
        var (needed, fault) = (whole.Needed, whole.Fault);
        // All parts but the last have the same size. If the last has that size too, a further part is missing.
        var isCutShort = fault is not null && fault.Offset >= parts.Sum(part => part.Bytes);
        if (isCutShort && cut.Next is { } next && parts.TrueForAll(part => part.Bytes == parts[0].Bytes))
            (needed, fault) = ([.. needed, new NeededFile(next, 0)], null);
        var damaged = parts[..^1].Find(part => part.Bytes != parts[0].Bytes) ?? (isCutShort ? parts[^1] : parts[0]);
        foreach (var part in parts)
            yield return whole with
            {
                Path = part.Path,
                Bytes = part.Bytes,
                Tensors = part == parts[0] ? whole.Tensors : TensorTotals.None,
                Needed = part == parts[0] ? needed : [],
                Fault = part == damaged && fault is not null ? fault with { File = part.Path } : null,
                Hazards = part == parts[0] ? [.. whole.Hazards.Select(h => h with { File = part.Path })] : [],
                Note = part == parts[0] ? whole.Note : "",
            };
    }

    private static FileFinding Inspect(
        string path, IEnumerable<ScannedFile> files, Quantisation packing, CancellationToken cancellation)
    {
        try
        {
            using var bytes = FileBytes.Open(files.Select(file => (file.FullPath, file.Bytes)));
            return new FileInspector(path, bytes, packing, 0, cancellation).Inspect();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new FileFinding { Path = path, Note = $"cannot be read: {e.Message}" };
        }
    }
}
