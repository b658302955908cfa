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
        var reader = new RelatedReader(name, files.Keys);
        foreach (var path in reader.Wanted)
            reader.Read(path, SmallFile.Bytes(files[path].FullPath, RelatedReader.MaxBytes + 1));
        if (reader.Header is { } header) ReadHeader(reader, files[header]);
        return reader.Result(CardFile.Read(scan.Root));
    }

    private static void ReadHeader(RelatedReader reader, ScannedFile file)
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
    public static ModelFacts AddTo(ModelFacts facts, FolderScanResult scan, string name) =>
        facts with { Facts = facts.Facts with { Related = Read(scan, name) } };
}
