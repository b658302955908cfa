using System.Globalization;
using System.Text.RegularExpressions;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The name of a piece of a file that was cut by size, because hubs and disks take no larger ones: X.gguf.part1of2,
/// X.gguf-split-a, X.gguf.001, X.gguf.partaa. Joined in order the pieces are the file again.
/// </summary>
/// <param name="Whole">Path of the file that was cut.</param>
/// <param name="Lead">What stands between it and the number.</param>
/// <param name="Number">From 0 for letters; as written for digits.</param>
/// <param name="Width">Characters of the number.</param>
/// <param name="HasLetters">It is written in letters: a, b or aa, ab.</param>
/// <param name="Total">How many pieces there are; 0 where the name does not tell.</param>
/// <param name="Tail">What follows the number, such as "of2".</param>
internal sealed record PartName(
    string Whole, string Lead, int Number, int Width, bool HasLetters, int Total, string Tail)
{
    // From the right most names fail at their last letter; a model may have a hundred thousand.
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.RightToLeft;

    private static readonly Regex[] _forms =
    [
        new(
            "^(.+?)([-._]?(?:part|split|chunk|piece)[-._]?)([0-9]{1,5}|[a-j]|a[a-z]{1,2})([-_]?of[-_]?([0-9]{1,5}))?$",
            Options),
        // Without a word before it: what 7-Zip, HJSplit and split(1) write.
        new("^(.+)([.])([0-9]{2,4}|a[a-z]{1,2})()()$", Options),
    ];

    /// <summary>What all pieces of one file have in common.</summary>
    public string Set => $"{Whole}{Lead}*{Tail}";

    /// <summary>Reads the name of a piece of a weight file; null for any other path.</summary>
    public static PartName? Parse(string path)
    {
        var folder = path.LastIndexOf('/') + 1;
        var name = path[folder..];
        foreach (var form in _forms)
        {
            var match = form.Match(name);
            if (!match.Success || !FileForms.IsWeightsName(match.Groups[1].Value)) continue;
            var number = match.Groups[3].Value;
            var hasLetters = !char.IsAsciiDigit(number[0]);
            return new PartName(
                path[..folder] + match.Groups[1].Value, match.Groups[2].Value,
                hasLetters ? Letters(number) : Digits(number), number.Length, hasLetters,
                match.Groups[5].Length > 0 ? Digits(match.Groups[5].Value) : 0, match.Groups[4].Value);
        }
        return null;
    }

    /// <summary>The path of another piece of the same file.</summary>
    public string Sibling(int number) => $"{Whole}{Lead}{(HasLetters
        ? Letters(number) : number.ToString(CultureInfo.InvariantCulture).PadLeft(Width, '0'))}{Tail}";

    private string Letters(int number)
    {
        var letters = new char[Width];
        for (var i = Width - 1; i >= 0; i--, number /= 26) letters[i] = (char)('a' + number % 26);
        return new string(letters);
    }

    private static int Letters(string text) => text.Aggregate(0, (sum, c) => sum * 26 + char.ToLowerInvariant(c) - 'a');

    private static int Digits(string text) => int.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);
}
