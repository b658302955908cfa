using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>Finds and reads a model's card (README.md).</summary>
internal static class ModelCardReader
{
    /// <summary>Returns the path of a folder's README.md, in any letter case; null if it has none.</summary>
    public static string? Find(string folder) => FolderLister.ListOrEmpty(
        () => Directory.EnumerateFiles(folder).Where(path => IsCard(Path.GetFileName(path))).Take(1)).FirstOrDefault();

    /// <summary>Reads the YAML front matter of a folder's model card (README.md); null if either is missing.</summary>
    public static ModelCard? Read(string folder) =>
        Find(folder) is { } path ? ModelCard.Read(BoundedFileReader.ReadStart(path, ModelCard.MaxBytes)) : null;

    /// <summary>Whether a path, relative to a model's folder, is that of the model's card.</summary>
    public static bool IsCard(string path) => path.Equals("README.md", StringComparison.OrdinalIgnoreCase);
}
