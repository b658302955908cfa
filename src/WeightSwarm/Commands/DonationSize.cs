using System.Globalization;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Cli.Commands;

/// <summary>The words after <c>donate</c>: how much, and where.</summary>
/// <param name="Bytes">The quota; 0 gives the folder back to its owner.</param>
/// <param name="Share">Above 0: so many ten-thousandths of what is free, whatever <paramref name="Bytes"/>
/// says.</param>
/// <param name="Path">As it was typed; empty: the daemon's default folder.</param>
internal sealed record DonationSize(ulong Bytes, uint Share, string Path)
{
    private const ulong FewestBareBytes = 1_000_000;
    private const decimal WholeShare = 10_000;

    private static readonly DonationSize _none = new(0, 0, "");

    /// <summary>
    /// Reads "500GB", "500 GB" in one word or two, "0,5TB", "50%" and "all". A bare number is bytes, as scripts write
    /// them; a small one has lost its unit.
    /// </summary>
    /// <param name="size">The first word.</param>
    /// <param name="second">A unit or the folder; null: none.</param>
    /// <param name="third">The folder after a unit; null: none.</param>
    /// <param name="problem">What is wrong, with the remedy; empty when nothing is.</param>
    public static DonationSize Read(string size, string? second, string? third, out string problem)
    {
        problem = "";
        var isBare = size.Length > 0 && char.IsAsciiDigit(size[^1]);
        if (isBare && size != "0" && second is not null && IsUnit(second))
            (size, second, third) = (size + second, third, null);
        else if (isBare && ByteSize.TryParseUnsigned(size, out var bare) && bare is > 0 and < FewestBareBytes)
        {
            problem = $"'{size}' has no unit: write {size}GB or {size}MB";
            return _none;
        }
        if (third is not null) problem = $"unknown command or option '{third}'";
        var path = second ?? "";
        // A daemon that does not know shares refuses so many bytes, where it would take 0 for giving back.
        if (ShareOf(size) is { } share) return new DonationSize(ulong.MaxValue, share, path);
        if (ByteSize.TryParseUnsigned(size, out var bytes)) return new DonationSize(bytes, 0, path);
        problem = $"'{size}' is not a size: write a number with a unit, such as 500GB or 64MiB, or 50%, or all";
        return _none;
    }

    /// <summary>Of two letters or more: a folder may well be called "g".</summary>
    private static bool IsUnit(string word) => word == "%" ||
        word.Length > 1 && char.IsAsciiLetter(word[0]) && ByteSize.TryParseUnsigned("1" + word, out _);

    private static uint? ShareOf(string size)
    {
        if (size.Equals("all", StringComparison.OrdinalIgnoreCase)) return (uint)WholeShare;
        if (!size.EndsWith('%')) return null;
        var number = size[..^1].Trim().Replace(',', '.');
        return decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is >= 0.01m and <= 100 ? (uint)(percent * WholeShare / 100) : null;
    }
}
