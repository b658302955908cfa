using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>Runs an incremental parser over a file, reading only the byte ranges that the parser needs.</summary>
internal static class StreamingParserRunner
{
    // Headers are usually read in full, so a few extra pages are free; large ones should not take many reads.
    private const int FirstBytes = 16 << 10, ChunkBytes = 256 << 10;

    /// <summary>
    /// Passes file data to a parser, starting at the parser's current offset, until it is done or the file ends.
    /// Returns false if the parser needed more than <paramref name="maxBytes"/>, not counting what it skipped.
    /// Cancellation is checked after each chunk.
    /// </summary>
    public static bool Run(
        FileRangeReader bytes, StreamingFileParser parser, long maxBytes, CancellationToken cancellation)
    {
        var buffer = new byte[(int)Math.Clamp(bytes.Length - parser.Offset, 1, FirstBytes)];
        while (!parser.IsDone)
        {
            cancellation.ThrowIfCancellationRequested();
            var left = Math.Min(maxBytes, bytes.Length - parser.Offset);
            var read = left <= 0
                ? 0
                : bytes.Read(buffer.AsSpan(0, (int)Math.Min(left, buffer.Length)), parser.Offset);
            if (read == 0)
            {
                var isCutOff = maxBytes == 0 && parser.Offset < bytes.Length;
                parser.End();
                return !isCutOff;
            }
            maxBytes -= read;
            parser.Feed(buffer.AsSpan(0, read));
            if (buffer.Length < ChunkBytes && left > buffer.Length) buffer = new byte[Math.Min(left, ChunkBytes)];
        }
        return true;
    }

    /// <summary>
    /// Feeds a parser from a stream that may not seek, such as a decompressor. Returns false if the parser needed more
    /// than <paramref name="maxBytes"/>.
    /// </summary>
    /// <exception cref="InvalidDataException">The stream is damaged.</exception>
    public static bool Run(Stream stream, StreamingFileParser parser, long maxBytes, CancellationToken cancellation)
    {
        var buffer = new byte[ChunkBytes];
        for (var at = stream.CanSeek ? stream.Position : 0; !parser.IsDone;)
        {
            cancellation.ThrowIfCancellationRequested();
            var read = stream.Read(buffer);
            if (read == 0) parser.End();
            // Bytes that the parser skips are read and discarded.
            var dropped = (int)Math.Clamp(parser.Offset - at, 0, read);
            parser.Feed(buffer.AsSpan(dropped, read - dropped));
            at += read;
            if (at > maxBytes) return parser.IsDone;
        }
        return true;
    }
}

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
