using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Finds the other models named in a folder's card and configuration.</summary>
internal static class RelatedFiles
{
    /// <summary>Reads the small files of a complete scan of the model ORG/MODEL, ignoring unreadable ones.</summary>
    public static RelatedModels Read(FolderScanResult scan, string name)
    {
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader(name, files.Keys);
        foreach (var path in reader.ConfigPaths)
            reader.Read(path, SmallFile.ReadBytes(files[path].FullPath, RelatedModelsReader.MaxBytes + 1));
        if (reader.GgufPath is { } header) ReadHeader(reader, files[header]);
        return reader.Build(CardFile.Read(scan.Root));
    }

    private static void ReadHeader(RelatedModelsReader reader, ScannedFile file)
    {
        try
        {
            using var bytes = FileBytes.Open((file.FullPath, file.Bytes));
            var header = new GgufParser(file.Path, file.Bytes);
            HeaderReader.Run(bytes, header, file.Bytes, CancellationToken.None);
            reader.Read(header);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Hashing, which comes next, reports the error.
        }
    }

    /// <summary>Returns the facts with the related models added.</summary>
    public static ModelInspection AddTo(ModelInspection facts, FolderScanResult scan, string name) =>
        facts with { Facts = facts.Facts with { Related = Read(scan, name) } };
}
