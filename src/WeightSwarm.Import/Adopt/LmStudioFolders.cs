using System.Text.Json;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Adopt;

/// <summary>Finds LM Studio's model folder, which its user can move, and the names of the models in it.</summary>
internal static class LmStudioFolders
{
    private const int MaxSettingsBytes = 1 << 20;

    /// <summary>
    /// Lists the model folders that LM Studio's own files point at, the current one first. The home path is absolute or
    /// empty, and <paramref name="defaults"/> are LM Studio's default data folders.
    /// </summary>
    public static IEnumerable<string> ListConfigured(string home, IEnumerable<string?> defaults)
    {
        var moved = home.Length == 0 ? null : Normalise(
            BoundedFileReader.ReadLines(Path.Combine(home, ".lmstudio-home-pointer"), MaxSettingsBytes)[0].Trim('"'));
        return defaults.Prepend(moved).OfType<string>()
            .Select(data => ReadModelFolder(data) ?? (data == moved ? Path.Combine(data, "models") : null))
            .OfType<string>();
    }

    /// <summary>Returns ORG/MODEL for a folder two levels below a model folder, else null.</summary>
    /// <param name="root">LM Studio's model folder, with links resolved; may be empty.</param>
    /// <param name="folder">The folder to name.</param>
    public static string? FindName(string root, string folder) =>
        root.Length > 0 && ModelLocation.Resolve(folder) is var real
            && Path.GetDirectoryName(Path.GetDirectoryName(real)) == root
            ? ModelName.Parse(Path.GetRelativePath(root, real), out _)?.ToString() : null;

    private static string? ReadModelFolder(string data)
    {
        try
        {
            using var settings = JsonDocument.Parse(
                BoundedFileReader.ReadStart(Path.Combine(data, "settings.json"), MaxSettingsBytes));
            return Normalise(settings.RootElement.GetProperty("downloadsFolder").GetString());
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? Normalise(string? path) => path is ['/', _, ..] && !path.Any(char.IsControl)
        ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) : null;
}
