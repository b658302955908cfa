namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// A rate with a small "b", such as "20 Mb/s". Providers and routers mean bits by it, but
/// <see cref="ByteSize.TryParseRate"/> reads bytes.
/// </summary>
/// <param name="Text">The rate as written.</param>
/// <param name="AsBits">The spelling for bits, such as "20Mbps".</param>
/// <param name="AsBytes">The spelling for bytes, such as "20MB/s".</param>
public sealed record AmbiguousRate(string Text, string AsBits, string AsBytes)
{
    /// <summary>The warning for a script or a file, which cannot be asked.</summary>
    public string Warning => $"'{Text}' is read as bytes ({AsBytes}), which is 8 times as fast as bits. " +
        $"For bits, write {AsBits}";

    /// <summary>The question for a terminal or a form.</summary>
    public string Question => $"Does '{Text}' mean bits or bytes?";

    /// <summary>The label of the answer <see cref="AsBits"/>.</summary>
    public string BitsLabel => $"Bits: {AsBits}, as internet providers count";

    /// <summary>The label of the answer <see cref="AsBytes"/>.</summary>
    public string BytesLabel => $"Bytes: {AsBytes}, which is 8 times as fast";

    /// <summary>Returns null if the text is not a rate, or if its unit is clear.</summary>
    public static AmbiguousRate? Find(string text)
    {
        if (!ByteSize.TryParseRate(text, out var bytes) || bytes == 0) return null;
        var written = text.Trim();
        var size = written.EndsWith("/s", StringComparison.OrdinalIgnoreCase) ? written[..^2].TrimEnd() : written;
        if (!size.EndsWith('b')) return null;
        var amount = string.Concat(size[..^1].Where(c => !char.IsWhiteSpace(c))).ToUpperInvariant().Replace('I', 'i');
        if (amount.EndsWith('K')) amount = amount.Replace('K', 'k');
        return new AmbiguousRate(written, $"{amount}bps", $"{amount}B/s");
    }
}
