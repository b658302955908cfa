using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Reads the headers of a model's files, and nothing else of them.</summary>
internal static class ModelInspector
{
    /// <summary>
    /// What the files of a complete scan say. A file that cannot be read is not reported here: hashing meets it next.
    /// </summary>
    /// <exception cref="OperationCanceledException">It was cancelled.</exception>
    public static ModelFacts Inspect(FolderScanResult scan, CancellationToken cancellation = default)
    {
        var findings = new SortedDictionary<string, FileFinding>(StringComparer.Ordinal);
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        // Settings first: they say how the weights beside them are packed.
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
    /// Names that are no part of the model and may say that something is not whole: aria2 keeps its notes on a folder
    /// beside it, and of a single file the scan lists nothing else.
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
    /// Looks at the pieces of one file as at the file that they were cut from; of the findings the first piece has what
    /// the file says. While one lacks, each is only counted.
    /// </summary>
    private static IEnumerable<FileFinding> Parts(
        PartSet cut, Dictionary<string, ScannedFile> files, CancellationToken cancellation)
    {
        var parts = cut.Parts.Select(path => files[path]).ToList();
        var whole = cut.Missing.IsEmpty
            ? Inspect(cut.Whole, parts, new Quantisation(), cancellation)
            : new FileFinding { Path = cut.Whole, Form = FileForms.Of(cut.Whole, []) };
        var (needed, fault) = (whole.Needed, whole.Fault);
        // The pieces but the last have one size. When the last has it, too, another one followed it.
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
