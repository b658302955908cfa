using System.Text.RegularExpressions;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>
/// The name of one part of a file that was split to fit a size limit: X.gguf.part1of2, X.gguf-split-a, X.gguf.001 or
/// X.gguf.partaa. Concatenating the parts in order restores the file.
/// </summary>
/// <param name="OriginalPath">Path of the original file.</param>
/// <param name="Separator">The text between the original name and the number.</param>
/// <param name="Number">The part number: zero-based for letters, as written for digits.</param>
/// <param name="Width">Number of characters in the part number.</param>
/// <param name="HasLetters">Whether the number is written in letters: a, b or aa, ab.</param>
/// <param name="Total">Number of parts; 0 if the name does not give it.</param>
/// <param name="Suffix">The text after the number, such as "of2".</param>
public sealed record SplitFilePartName(
    string OriginalPath, string Separator, int Number, int Width, bool HasLetters, int Total, string Suffix)
{
    // Right to left, most names fail at their last character. A model may have 100,000 names.
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.RightToLeft;

    private static readonly Regex[] _patterns =
    [
        new(
            "^(.+?)([-._]?(?:part|split|chunk|piece)[-._]?)([0-9]{1,5}|[a-j]|a[a-z]{1,2})([-_]?of[-_]?([0-9]{1,5}))?$",
            Options),
        // A bare suffix, as written by 7-Zip, HJSplit and split(1).
        new("^(.+)([.])([0-9]{2,4}|a[a-z]{1,2})()()$", Options),
    ];

    /// <summary>The path with '*' in place of the number, for grouping the parts of one file.</summary>
    public string SetKey => $"{OriginalPath}{Separator}*{Suffix}";

    /// <summary>Parses the path of a part of a split weight file. Returns null for any other path.</summary>
    public static SplitFilePartName? Parse(string path)
    {
        var folder = path.LastIndexOf('/') + 1;
        var name = path[folder..];
        foreach (var pattern in _patterns)
        {
            var match = pattern.Match(name);
            if (!match.Success || !ModelFileNames.IsWeightsName(match.Groups[1].Value)) continue;
            var number = match.Groups[3].Value;
            var hasLetters = !char.IsAsciiDigit(number[0]);
            return new SplitFilePartName(
                path[..folder] + match.Groups[1].Value, match.Groups[2].Value,
                hasLetters ? ConvertLetters(number) : ParseDigits(number), number.Length, hasLetters,
                match.Groups[5].Length > 0 ? ParseDigits(match.Groups[5].Value) : 0, match.Groups[4].Value);
        }
        return null;
    }

    /// <summary>Returns the path of another part of the same file.</summary>
    public string GetSiblingPath(int number) => $"{OriginalPath}{Separator}{(HasLetters
        ? ConvertLetters(number) : number.ToString(CultureInfo.InvariantCulture).PadLeft(Width, '0'))}{Suffix}";

    private string ConvertLetters(int number)
    {
        var letters = new char[Width];
        for (var i = Width - 1; i >= 0; i--, number /= 26) letters[i] = (char)('a' + number % 26);
        return new string(letters);
    }

    private static int ConvertLetters(string text) =>
        text.Aggregate(0, (sum, c) => sum * 26 + char.ToLowerInvariant(c) - 'a');

    private static int ParseDigits(string text) => int.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);
}
