using System.Text.RegularExpressions;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Parses WEIGHTSWARM_DONATE, a comma-separated list of PATH=SIZE, or SIZE for the default folder.</summary>
internal static partial class DonationListParser
{
    private const string Form = "write PATH=SIZE, such as /data=500GB, with commas between folders";

    /// <summary>Returns each path (empty for the default folder) with its unparsed size, and any errors.</summary>
    public static (List<(string Path, string Size)> Donations, List<string> Problems) Parse(string text)
    {
        var (donations, problems) = (new List<(string Path, string Size)>(), new List<string>());
        foreach (var entry in SeparatorRegex().Split(text).Select(entry => entry.Trim()).Where(entry => entry != ""))
        {
            var at = entry.LastIndexOf('=');
            var (path, size) = (Normalise(entry[..Math.Max(0, at)].TrimEnd()), entry[(at + 1)..].TrimStart());
            if (at < 0 ? SettingValueType.SizeOrShare.Read(size) is null : !Path.IsPathRooted(path))
                problems.Add($"'{entry}' is not an absolute path with a size: {Form}");
            else if (donations.Exists(other => other.Path == path))
                problems.Add($"'{entry}' names a folder that is already listed: list each folder once");
            else donations.Add((path, size));
        }
        return (donations, problems);
    }

    /// <summary>Removes a trailing slash, so that "/data/" and "/data" compare equal.</summary>
    public static string Normalise(string path) => Path.TrimEndingDirectorySeparator(path);

    // A comma between digits is a decimal comma, as in 1,5TB.
    [GeneratedRegex("(?<![0-9]),|,(?![0-9])")]
    private static partial Regex SeparatorRegex();
}
