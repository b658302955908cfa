using System.Text.RegularExpressions;

namespace WeightSwarm.Platform.Linux;

/// <summary>Reads the paths that systemd will make writable for the service at its next start.</summary>
internal static partial class ServiceWritablePaths
{
    private static readonly string[] _unitFolders = ["/etc", "/run", "/usr/lib", "/lib"];

    /// <summary>Returns null if there is no unit, or if this user cannot read all of it.</summary>
    public static IReadOnlyList<string>? Read()
    {
        try
        {
            var units = Array.ConvertAll(_unitFolders, folder => $"{folder}/systemd/system/weightswarm.service");
            var dropIns = units.Select(unit => $"{unit}.d").Where(Directory.Exists)
                .SelectMany(folder => Directory.GetFiles(folder, "*.conf"));
            return Array.Find(units, File.Exists) is { } used
                ? [.. dropIns.Prepend(used).Select(File.ReadAllText).SelectMany(Parse)] : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    internal static IEnumerable<string> Parse(string unit)
    {
        foreach (Match directive in Directive().Matches(unit.Replace("\\\n", " ", StringComparison.Ordinal)))
            foreach (Match word in Word().Matches(directive.Groups[1].Value))
            {
                var path = Escape().Replace(word.Groups["text"].Value, "$1$2").TrimStart('-', '+');
                if (Path.IsPathRooted(path)) yield return Path.TrimEndingDirectorySeparator(path);
            }
    }

    [GeneratedRegex(@"^\s*(?:ReadWrite|Bind)Paths *=(.*)", RegexOptions.Multiline)]
    private static partial Regex Directive();

    [GeneratedRegex(@"""(?<text>(?:\\.|[^""\\])*)""|'(?<text>[^']*)'|(?<text>\S+)")]
    private static partial Regex Word();

    [GeneratedRegex(@"\\(.)|%(%)")]
    private static partial Regex Escape();
}
