using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

internal static class ModelCardReader
{
    private const string Name = "README.md";

    /// <summary>Returns the card's path, ignoring letter case, or null if there is no card.</summary>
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

    /// <summary>Reads the card's front matter; null if there is no card or no front matter.</summary>
    public static ModelCard? Read(string folder) =>
        Find(folder) is { } path ? ModelCard.Read(SmallFileReader.ReadBytes(path, ModelCard.MaxBytes)) : null;
}
