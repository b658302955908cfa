namespace WeightSwarm.Platform.Linux;

/// <summary>Lists the IPv6 addresses that this machine can advertise.</summary>
public static class LocalIPv6Addresses
{
    // A kernel without IPv6 has no such file.
    private const string ListPath = "/proc/self/net/if_inet6";

    // Scopes and flags from linux/if_addr.h. IFA_F_TEMPORARY marks privacy addresses, which change daily.
    private const int GlobalScope = 0, Temporary = 0x01, DadFailed = 0x08, Deprecated = 0x20, Tentative = 0x40;

    /// <summary>Returns the usable global-scope addresses, including private ones; stable ones come first.</summary>
    public static IReadOnlyList<IPAddress> Read() =>
        Parse(BoundedFileReader.ReadKernelFile(ListPath).Split('\n', StringSplitOptions.RemoveEmptyEntries));

    internal static IReadOnlyList<IPAddress> Parse(IEnumerable<string> lines) =>
    [
        .. lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(fields => (Address: fields[0], Scope: ParseHex(fields[3]), Flags: ParseHex(fields[4])))
            .Where(a => a.Scope == GlobalScope && (a.Flags & (DadFailed | Deprecated | Tentative)) == 0)
            .OrderBy(a => a.Flags & Temporary).ThenBy(a => a.Address, StringComparer.Ordinal)
            .Select(a => new IPAddress(Convert.FromHexString(a.Address))),
    ];

    private static int ParseHex(string hexadecimal) =>
        int.Parse(hexadecimal, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
