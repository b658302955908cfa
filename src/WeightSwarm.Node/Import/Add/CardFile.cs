using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The model card in a folder.</summary>
internal static class CardFile
{
    private const string Name = "README.md";

    /// <summary>Its path, in whatever letter case it is written; null where there is none.</summary>
    public static string? Find(string folder)
    {
        try
        {
            return Directory.EnumerateFiles(folder).FirstOrDefault(
                path => Path.GetFileName(path).Equals(Name, StringComparison.OrdinalIgnoreCase));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Its front matter; null where there is no card, or none in it.</summary>
    public static ModelCard? Read(string folder) =>
        Find(folder) is { } path ? ModelCard.Read(SmallFile.Bytes(path, ModelCard.MaxBytes)) : null;
}
