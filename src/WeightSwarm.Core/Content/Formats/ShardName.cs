using System.Globalization;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The name of one of several files that hold a model: PREFIX-00001-of-00003.EXT. The numbers have five or six digits,
/// not always the same (model-00001-of-000163.safetensors); before them stands '-' or '_'. The extension may have a
/// variant before it (.fp16.safetensors), and lacks where TensorFlow saves variables (x.data-00000-of-00001).
/// </summary>
/// <param name="Stem">Folder and prefix, separator included.</param>
/// <param name="Number">The first number.</param>
/// <param name="Total">The second number.</param>
/// <param name="Extension">With its dot, and with the variant.</param>
/// <param name="Width">Digits of the first number.</param>
/// <param name="TotalText">The second number as written.</param>
public sealed record ShardName(string Stem, int Number, int Total, string Extension, int Width, string TotalText)
{
    private const string Of = "-of-";
    private const string TensorFlow = ".data-";

    /// <summary>Reads the name of a shard; null for any other path.</summary>
    public static ShardName? Parse(string path)
    {
        var of = path.LastIndexOf(Of, StringComparison.Ordinal);
        if (of <= path.LastIndexOf('/')) return null;
        var total = DigitsFrom(path, of + Of.Length);
        var number = DigitsBefore(path, of);
        var (stem, end) = (of - number, of + Of.Length + total);
        if (total == 0 || number == 0 || stem == 0 || path[stem - 1] is not ('-' or '_')) return null;
        var hasExtension = end < path.Length && path[end] == '.';
        if (!hasExtension && !(end == path.Length && path[..stem].EndsWith(TensorFlow, StringComparison.Ordinal)))
            return null;
        return new ShardName(
            path[..stem], int.Parse(path.AsSpan(stem, number), NumberStyles.None, CultureInfo.InvariantCulture),
            int.Parse(path.AsSpan(end - total, total), NumberStyles.None, CultureInfo.InvariantCulture),
            path[end..], number, path[(end - total)..end]);
    }

    /// <summary>What all shards of one set have in common.</summary>
    public string Set => $"{Stem}*-of-{Total.ToString(CultureInfo.InvariantCulture)}{Extension}";

    /// <summary>Numbers start with 0 whichever shards there are.</summary>
    public bool StartsWithZero => Stem.EndsWith(TensorFlow, StringComparison.Ordinal);

    /// <summary>The path of another shard of the same set.</summary>
    public string Sibling(int number) =>
        $"{Stem}{number.ToString(CultureInfo.InvariantCulture).PadLeft(Width, '0')}-of-{TotalText}{Extension}";

    /// <summary>Five or six digits before that position, or 0.</summary>
    private static int DigitsBefore(string path, int end)
    {
        var count = 0;
        while (count < end && count < 7 && char.IsAsciiDigit(path[end - 1 - count])) count++;
        return count is 5 or 6 ? count : 0;
    }

    private static int DigitsFrom(string path, int start)
    {
        var count = 0;
        while (start + count < path.Length && count < 7 && char.IsAsciiDigit(path[start + count])) count++;
        return count is 5 or 6 ? count : 0;
    }
}
