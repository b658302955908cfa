using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Finds the related models, such as a base model, named in a folder's model card and configuration.</summary>
internal static class RelatedModelsScanner
{
    /// <summary>Returns the other models that a scanned model names. Skips unreadable files.</summary>
    public static RelatedModels Read(FolderScanResult scan, string name)
    {
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader(name, files.Keys);
        foreach (var path in reader.ConfigPaths)
            reader.Read(path, SmallFileReader.ReadBytes(files[path].FullPath, RelatedModelsReader.MaxBytes + 1));
        if (reader.GgufPath is { } header) ReadHeader(reader, files[header]);
        return reader.Build(ModelCardReader.Read(scan.Root));
    }

    /// <summary>Returns a warning for each configuration file that cannot be parsed.</summary>
    public static IEnumerable<string> WarnOfMalformedConfigs(FolderScanResult scan)
    {
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader("", files.Keys);
        foreach (var path in reader.ConfigPaths)
            if (!reader.Read(path, SmallFileReader.ReadBytes(files[path].FullPath, RelatedModelsReader.MaxBytes + 1)))
                yield return $"warning: '{path}' cannot be parsed as JSON, so the model may not load, and any " +
                    "other models that it needs cannot be read from that file";
    }

    private static void ReadHeader(RelatedModelsReader reader, ScannedFile file)
    {
        try
        {
            using var bytes = FileRangeReader.Open((file.FullPath, file.Bytes));
            var header = new GgufParser(file.Path, file.Bytes);
            StreamingParserRunner.Run(bytes, header, file.Bytes, CancellationToken.None);
            reader.Read(header);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Hashing, which comes next, reports the error.
        }
    }

    public static ModelInspectionResult AddTo(ModelInspectionResult inspection, FolderScanResult scan, string name) =>
        inspection with { WeightMetadata = inspection.WeightMetadata with { Related = Read(scan, name) } };
}
