using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Cli.Commands;

/// <summary>The parsed arguments of <c>donate</c>.</summary>
/// <param name="Bytes">The quota; 0 ends the donation.</param>
/// <param name="Share">Share of the free space in ten-thousandths. If not 0, it overrides
/// <paramref name="Bytes"/>.</param>
/// <param name="Path">The path as typed; empty for the daemon's default folder.</param>
internal sealed record DonateArguments(ulong Bytes, uint Share, string Path)
{
    private static readonly DonateArguments _none = new(0, 0, "");

    /// <summary>
    /// Parses a <see cref="DonationSize"/> in one or two arguments, as in "500 GB", followed by an optional folder.
    /// <paramref name="problem"/> is empty on success.
    /// </summary>
    public static DonateArguments Parse(string size, string? second, string? third, out string problem)
    {
        var isBare = size.Length > 0 && char.IsAsciiDigit(size[^1]);
        if (isBare && size != "0" && second is not null && IsUnit(second))
            (size, second, third) = (size + second, third, null);
        if (DonationSize.Parse(size, out problem) is not { } parsed) return _none;
        if (third is not null) problem = $"unknown command or option '{third}'";
        return new DonateArguments(parsed.Bytes, parsed.Share, second ?? "");
    }

    /// <summary>Whether a word is "%" or a size unit. Single letters are not: "g" may be a folder name.</summary>
    private static bool IsUnit(string word) => word == "%" ||
        (word.Length > 1 && char.IsAsciiLetter(word[0]) && ByteSize.TryParseUnsigned("1" + word, out _));
}
