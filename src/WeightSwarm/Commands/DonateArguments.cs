namespace WeightSwarm.Cli.Commands;

/// <summary>The parsed arguments of <c>donate</c>.</summary>
/// <param name="Bytes">The quota; 0 ends the donation.</param>
/// <param name="Share">Share of the free space in ten-thousandths. If not 0, it overrides
/// <paramref name="Bytes"/>.</param>
/// <param name="Path">The path as typed; empty for the daemon's default folder.</param>
internal sealed record DonateArguments(ulong Bytes, uint Share, string Path)
{
    private const ulong MinBareBytes = 1_000_000;
    private const decimal FullShare = 10_000;

    private static readonly DonateArguments _none = new(0, 0, "");

    /// <summary>
    /// Parses "500GB", "500 GB" (one or two arguments), "0,5TB", "50%" and "all", followed by an optional folder. A
    /// bare number means bytes, but a small one is rejected because its unit was probably forgotten.
    /// <paramref name="problem"/> is empty on success.
    /// </summary>
    public static DonateArguments Parse(string size, string? second, string? third, out string problem)
    {
        problem = "";
        var isBare = size.Length > 0 && char.IsAsciiDigit(size[^1]);
        if (isBare && size != "0" && second is not null && IsUnit(second))
            (size, second, third) = (size + second, third, null);
        else if (isBare && ByteSize.TryParseUnsigned(size, out var bare) && bare is > 0 and < MinBareBytes)
        {
            problem = $"'{size}' has no unit: write {size}GB or {size}MB";
            return _none;
        }
        if (third is not null) problem = $"unknown command or option '{third}'";
        var path = second ?? "";
        // A daemon without percentage support rejects this size, whereas 0 would end the donation.
        if (ParseShare(size) is { } share) return new DonateArguments(ulong.MaxValue, share, path);
        if (ByteSize.TryParseUnsigned(size, out var bytes)) return new DonateArguments(bytes, 0, path);
        problem = $"'{size}' is not a size: write a number with a unit (500GB, 64MiB), a percentage (50%), or all";
        return _none;
    }

    /// <summary>Whether a word is "%" or a size unit. Single letters are not: "g" may be a folder name.</summary>
    private static bool IsUnit(string word) => word == "%" ||
        word.Length > 1 && char.IsAsciiLetter(word[0]) && ByteSize.TryParseUnsigned("1" + word, out _);

    private static uint? ParseShare(string size)
    {
        if (size.Equals("all", StringComparison.OrdinalIgnoreCase)) return (uint)FullShare;
        if (!size.EndsWith('%')) return null;
        var number = size[..^1].Trim().Replace(',', '.');
        return decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is >= 0.01m and <= 100 ? (uint)(percent * FullShare / 100) : null;
    }
}
