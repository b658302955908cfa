using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;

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
            reader.Read(path, BoundedFileReader.ReadStart(files[path].FullPath, RelatedModelsReader.MaxBytes + 1));
        // If the header is unreadable, hashing, which comes next, reports the error.
        if (reader.GgufPath is { } gguf && ModelInspector.ReadGgufHeader(files[gguf], default) is { } header)
            reader.Read(header);
        return reader.Build(ModelCardReader.Read(scan.Root));
    }

    /// <summary>Returns a warning for each configuration file that cannot be parsed.</summary>
    public static IEnumerable<string> WarnOfMalformedConfigs(FolderScanResult scan)
    {
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader("", files.Keys);
        foreach (var path in reader.ConfigPaths)
            if (!reader.Read(path, BoundedFileReader.ReadStart(files[path].FullPath, RelatedModelsReader.MaxBytes + 1)))
                yield return $"warning: '{path}' cannot be parsed as JSON, so the model may not load, and any " +
                    "other models that it needs cannot be read from that file";
    }
}
