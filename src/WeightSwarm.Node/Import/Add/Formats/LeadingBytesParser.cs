using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Captures the first bytes of its input, enough to identify the format.</summary>
internal sealed class LeadingBytesParser(string file) : StreamingFileParser(file, FileTypeSniffer.HeadBytes)
{
    public byte[] Bytes { get; private set; } = [];

    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var taken = Math.Min(window.Length, FileTypeSniffer.HeadBytes - Bytes.Length);
        Bytes = [.. Bytes, .. window[..taken]];
        if (Bytes.Length == FileTypeSniffer.HeadBytes) Complete();
        return taken;
    }

    protected override void OnEndOfFile() => Complete();
}
