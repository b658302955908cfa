namespace WeightSwarm.Core.Content.Weights;

/// <summary>
/// A weight shard's file name: PREFIX-00001-of-00003.EXT. Each number has five or six digits, and their widths may
/// differ (model-00001-of-000163.safetensors); <paramref name="Width"/> is that of the first. The stem is the folder
/// and prefix, ending in '-' or '_'. The extension includes its dot and any variant (.fp16.safetensors), and is absent
/// for TensorFlow variables (x.data-00000-of-00001).
/// </summary>
public sealed record ShardFileName(string Stem, int Number, int Total, string Extension, int Width, string TotalText)
{
    private const string TotalSeparator = "-of-";
    private const string TensorFlowMarker = ".data-";

    /// <summary>Parses a shard's path. Returns null for any other path.</summary>
    public static ShardFileName? Parse(string path)
    {
        var of = path.LastIndexOf(TotalSeparator, StringComparison.Ordinal);
        if (of <= path.LastIndexOf('/')) return null;
        var total = CountDigitsFrom(path, of + TotalSeparator.Length);
        var number = CountDigitsBefore(path, of);
        var (stem, end) = (of - number, of + TotalSeparator.Length + total);
        if (total == 0 || number == 0 || stem == 0 || path[stem - 1] is not ('-' or '_')) return null;
        var hasExtension = end < path.Length && path[end] == '.';
        if (!hasExtension && !(end == path.Length && path[..stem].EndsWith(TensorFlowMarker, StringComparison.Ordinal)))
            return null;
        return new ShardFileName(
            path[..stem], int.Parse(path.AsSpan(stem, number), NumberStyles.None, CultureInfo.InvariantCulture),
            int.Parse(path.AsSpan(end - total, total), NumberStyles.None, CultureInfo.InvariantCulture),
            path[end..], number, path[(end - total)..end]);
    }

    /// <summary>A key shared by all shards of one set.</summary>
    public string SetKey => $"{Stem}*-of-{Total.ToString(CultureInfo.InvariantCulture)}{Extension}";

    /// <summary>Whether this is a TensorFlow variables shard, whose numbering always starts at 0.</summary>
    public bool StartsWithZero => Stem.EndsWith(TensorFlowMarker, StringComparison.Ordinal);

    /// <summary>Returns the path of another shard in the same set.</summary>
    public string GetSiblingPath(int number) =>
        $"{Stem}{number.ToString(CultureInfo.InvariantCulture).PadLeft(Width, '0')}-of-{TotalText}{Extension}";

    /// <summary>Counts the digits before a position. Returns 0 unless there are five or six.</summary>
    private static int CountDigitsBefore(string path, int end)
    {
        var count = 0;
        while (count < end && count < 7 && char.IsAsciiDigit(path[end - 1 - count])) count++;
        return count is 5 or 6 ? count : 0;
    }

    private static int CountDigitsFrom(string path, int start)
    {
        var count = 0;
        while (start + count < path.Length && count < 7 && char.IsAsciiDigit(path[start + count])) count++;
        return count is 5 or 6 ? count : 0;
    }
}
