using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Recognises a licence from its text. Prefers no result to one that may be wrong.</summary>
public static class LicenceTextDetector
{
    /// <summary>Number of bytes to read of a licence file. A text of this size may go on with other terms.</summary>
    public const int MaxBytes = 64 << 10;

    /// <summary>
    /// Returns a text's SPDX identifier, or null if unrecognised. A permissive licence must match as a whole. The title
    /// is enough for any other, because somebody has to accept that.
    /// </summary>
    public static string? Identify(string text)
    {
        if (IsWhole(text) && StandardLicenceText.All.FirstOrDefault(one => one.Matches(text)) is { } standard)
            return standard.Id;
        var lines = SplitLines(text);
        if (lines.IsEmpty) return null;
        // For example "GNU General Public License", followed by a line "Version 3, 29 June 2007".
        var version = lines.Length > 1 && lines[1].StartsWith("Version", StringComparison.OrdinalIgnoreCase)
            ? " " + lines[1].Split(',')[0] : "";
        return LicenceNameParser.Parse(lines[0] + version).Licence is { } titled && !ModelLicence.IsPermissive(titled)
            ? titled : null;
    }

    /// <summary>
    /// Returns the licence that all of a model's licence files state; null if there is none, one is unrecognised, or
    /// they differ, as when the code and the weights have separate terms.
    /// </summary>
    internal static string? IdentifyAll(IEnumerable<string> texts) =>
        texts.Select(Identify).Distinct().ToList() is [var only] ? only : null;

    /// <summary>Whether a text has anything besides copyright notices.</summary>
    internal static bool HasTerms(string text) => !IsWhole(text) || CopyrightNotice.RemoveAll(text).Length > 0;

    private static bool IsWhole(string text) => Encoding.UTF8.GetByteCount(text) < MaxBytes;

    private static ImmutableArray<string> SplitLines(string text) =>
    [
        .. text.Split('\n', '\r').Select(line => line.Trim().Trim('#', '*', '=', '-', ' '))
            .Where(line => line.Length > 0),
    ];
}
