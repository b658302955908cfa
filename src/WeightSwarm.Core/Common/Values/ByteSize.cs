namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Parses and formats sizes in SI units (kB, MB … EB, powers of 1000) and IEC units (KiB … EiB, powers of 1024). Uses
/// only decimal arithmetic, so every machine gets the same result.
/// </summary>
public static class ByteSize
{
    private static readonly string[] _siUnits = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
    private const string Prefixes = "kmgtpe";
    private const long MinBareBytes = 1_000_000;

    /// <summary>
    /// Parses "350MB", "1.5TiB", "0,5TB", "64 MiB", "500G" (as GB) or "1000000" (bytes), ignoring case and truncating
    /// fractional bytes. Rejects signs, possible thousands separators ("1,000GB"), unknown units, fractions without a
    /// unit, and more than 2^63 - 1 bytes.
    /// </summary>
    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        var trimmed = text.Trim();
        if (trimmed.IndexOf(',', StringComparison.Ordinal) is var comma && comma > 0)
        {
            if (trimmed.Contains('.', StringComparison.Ordinal)) return false;
            if (trimmed[..comma] != "0" && CountLeadingDigits(trimmed.AsSpan(comma + 1)) == 3) return false;
            trimmed = trimmed.Replace(',', '.');
        }
        var digits = CountLeadingDigits(trimmed);
        if (digits < trimmed.Length && trimmed[digits] == '.')
            digits = digits + 1 + CountLeadingDigits(trimmed.AsSpan(digits + 1));
        var number = trimmed[..digits];
        if (!TryGetFactor(trimmed[digits..].Trim(), out var factor)) return false;
        if (factor == 1 && number.Contains('.', StringComparison.Ordinal)) return false;
        if (number.EndsWith('.') || number.StartsWith('.') || number.Length is 0 or > 28) return false;
        var value = decimal.Parse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        if (value > long.MaxValue / factor) return false;
        bytes = (long)(value * factor);
        return true;
    }

    /// <summary>
    /// Parses a rate into bytes per second. "20Mbps", "20Mbit" and "20 Mbit/s" are bits. "2MB", "2MB/s" and "2MBps" are
    /// bytes, and so is "2Mb/s", because sizes ignore case.
    /// </summary>
    public static bool TryParseRate(string text, out long bytes)
    {
        var size = text.Trim();
        if (size.EndsWith("/s", StringComparison.OrdinalIgnoreCase) || size.EndsWith("Bps", StringComparison.Ordinal))
            size = size[..^2];
        var bits = Array.Find(["bps", "bit", "bits"], unit => size.EndsWith(unit, StringComparison.OrdinalIgnoreCase));
        var isValid = TryParse(bits is null ? size : size[..^bits.Length] + "B", out bytes);
        if (bits is not null) bytes /= 8;
        return isValid;
    }

    /// <summary>
    /// Parses a size that a user typed. Like <see cref="TryParse"/>, but also rejects a bare number from 1 to 999,999,
    /// whose unit was probably forgotten.
    /// </summary>
    public static bool TryParseUnsigned(string text, out ulong bytes)
    {
        var parsed = TryParse(text, out var signed);
        bytes = (ulong)signed;
        return parsed && !(signed is > 0 and < MinBareBytes && char.IsAsciiDigit(text.Trim()[^1]));
    }

    /// <summary>Says why <see cref="TryParseUnsigned"/> rejects a text. <c>forms</c> follows "write".</summary>
    public static string FormatError(string text, string forms = "a number with a unit, such as 500GB or 64MiB") =>
        TryParse(text, out _) ? $"'{text}' has no unit: write {text}GB or {text}MB"
            : $"'{text}' is not a size: write {forms}";

    /// <summary>Formats with an SI unit and one decimal, rounded half up: "999 B", "1.0 kB", "350.0 MB".</summary>
    public static string Format(decimal bytes) => Format(bytes, compact: false);

    /// <summary>Like <see cref="Format(decimal)"/>, but drops ".0" and, from 100 up, any decimal: "350 MB".</summary>
    public static string FormatCompact(decimal bytes) => Format(bytes, compact: true);

    /// <summary>
    /// Formats a non-negative size so that parsing it gives the same number: "1.0 GB", "1.25 GB", "64 MiB". Use it for
    /// a value that the user can edit.
    /// </summary>
    public static string FormatExact(long bytes)
    {
        if (TryParse(Format(bytes), out var rounded) && rounded == bytes) return Format(bytes);
        var (size, unit) = ((decimal)bytes, 0);
        for (; size >= 1000; unit++) size /= 1000;
        var power = (int)long.TrailingZeroCount(bytes) / 10;
        var si = string.Create(CultureInfo.InvariantCulture, $"{size:0.##################} {_siUnits[unit]}");
        if (power == 0) return si;
        var iec = string.Create(
            CultureInfo.InvariantCulture, $"{bytes >> (10 * power)} {char.ToUpperInvariant(Prefixes[power - 1])}iB");
        return iec.Length < si.Length ? iec : si;
    }

    /// <summary>
    /// Formats a non-negative size like <see cref="Format(decimal)"/>, but rounds down. Use it to print a limit, so
    /// that a user who types the printed value does not exceed the limit.
    /// </summary>
    public static string FormatAtMost(long bytes)
    {
        var tenth = 1L;
        for (var size = bytes; size >= 1000; size /= 1000) tenth = tenth == 1 ? 100 : tenth * 1000;
        return Format(bytes / tenth * tenth);
    }

    /// <summary>
    /// Formats a non-negative size like <see cref="FormatCompact"/>, but rounds up. Use it to print a need, so that the
    /// printed value meets it.
    /// </summary>
    public static string FormatAtLeast(long bytes)
    {
        var unit = 1m;
        while (bytes >= 1000 * unit) unit *= 1000;
        var step = bytes > 100 * unit ? unit : unit / 10;
        return FormatCompact(decimal.Ceiling(bytes / step) * step);
    }

    private static string Format(decimal bytes, bool compact)
    {
        var size = Math.Min(Math.Abs(bytes), long.MaxValue);
        var sign = bytes < 0 ? "-" : "";
        if (size < 1000) return string.Create(CultureInfo.InvariantCulture, $"{sign}{size:0} B");
        var unit = 0;
        var tenths = size * 10;
        while (tenths >= 10_000 && unit < _siUnits.Length - 1)
        {
            unit++;
            size /= 1000;
            tenths = decimal.Round(size * 10, MidpointRounding.AwayFromZero);
        }
        var format = compact && (tenths >= 1000 || tenths % 10 == 0) ? "0" : "0.0";
        return $"{sign}{(tenths / 10).ToString(format, CultureInfo.InvariantCulture)} {_siUnits[unit]}";
    }

    private static int CountLeadingDigits(ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAnyExceptInRange('0', '9');
        return end < 0 ? text.Length : end;
    }

    private static bool TryGetFactor(string unit, out decimal factor)
    {
        factor = 1;
        var name = unit.ToLowerInvariant();
        if (name is "" or "b") return true;
        var power = Prefixes.IndexOf(name[0], StringComparison.Ordinal) + 1;
        if (power == 0 || name[1..] is not ("" or "b" or "i" or "ib")) return false;
        var step = name.Contains('i', StringComparison.Ordinal) ? 1024m : 1000m;
        for (var n = 0; n < power; n++) factor *= step;
        return true;
    }
}
