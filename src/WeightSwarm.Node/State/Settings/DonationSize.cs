namespace WeightSwarm.Node.State.Settings;

/// <summary>The size of a donation, as commands, settings and the dashboard accept it.</summary>
/// <param name="Bytes">The quota; 0 ends the donation.</param>
/// <param name="Share">Share of the free space in ten-thousandths. If not 0, it overrides the bytes.</param>
public sealed record DonationSize(ulong Bytes, uint Share)
{
    /// <summary>The accepted forms, to follow the word "write".</summary>
    public const string Forms = "a number with a unit (500GB, 64MiB), a percentage (50%), or all";

    private const decimal FullShare = 10_000;

    /// <summary>Parses "500GB", "0,5 TB", "50%" and "all". Returns null with a problem for any other text.</summary>
    public static DonationSize? Parse(string text, out string problem)
    {
        (text, problem) = (text.Trim(), "");
        // A daemon without percentage support rejects this size, whereas 0 would end the donation.
        if (ParseShare(text) is { } share) return new DonationSize(ulong.MaxValue, share);
        if (ByteSize.TryParseUnsigned(text, out var bytes)) return new DonationSize(bytes, 0);
        problem = ByteSize.FormatError(text, Forms);
        return null;
    }

    private static uint? ParseShare(string size)
    {
        if (size.Equals("all", StringComparison.OrdinalIgnoreCase)) return (uint)FullShare;
        if (!size.EndsWith('%')) return null;
        var number = size[..^1].Trim().Replace(',', '.');
        return decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is >= 0.01m and <= 100 ? (uint)(percent * FullShare / 100) : null;
    }
}
