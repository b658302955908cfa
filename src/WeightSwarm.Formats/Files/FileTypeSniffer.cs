using System.Buffers.Binary;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>Identifies a file by its leading bytes, regardless of its name.</summary>
public static class FileTypeSniffer
{
    /// <summary>Number of leading bytes needed to identify a file.</summary>
    public const int HeadBytes = 4096;

    private const int TarMagicOffset = 257;

    // Images, audio, video, documents, fonts, tables and pre-GGUF ggml weights.
    private static readonly byte[][] _harmless =
    [
        [0x89, .. "PNG"u8], [0xFF, 0xD8, 0xFF], [.. "GIF8"u8], [.. "RIFF"u8], [.. "%PDF"u8], [.. "OggS"u8],
        [.. "fLaC"u8], [.. "ID3"u8], [0x1A, 0x45, 0xDF, 0xA3], [0, 1, 0, 0], [.. "OTTO"u8], [.. "wOFF"u8],
        [.. "wOF2"u8], [.. "PAR1"u8], [.. "ARROW1"u8], [0, 0, 1, 0], [.. "SQLite format 3"u8], [0xFF, 0xFE],
        [0xFE, 0xFF], [.. "lmgg"u8], [.. "fmgg"u8], [.. "tjgg"u8], [.. "algg"u8],
    ];

    /// <summary>Detects weight and archive formats. Returns null for anything else.</summary>
    /// <param name="head">The file's first <see cref="HeadBytes"/> bytes, or all if shorter.</param>
    /// <param name="isPickled">Whether the name suggests pickles, in which case zlib's weak signature is
    /// accepted.</param>
    public static ModelFileKind? DetectKind(ReadOnlySpan<byte> head, bool isPickled)
    {
        if (head.StartsWith("GGUF"u8)) return ModelFileKind.Gguf;
        if (IsZip(head)) return ModelFileKind.Archive;
        if (IsPickle(head)) return ModelFileKind.Pickle;
        if (Hdf5Header.IsHdf5(head)) return ModelFileKind.Hdf5;
        if (NumpyHeader.IsNumpy(head)) return ModelFileKind.Numpy;
        if (head.Length > TarMagicOffset && head[TarMagicOffset..].StartsWith("ustar"u8)) return ModelFileKind.Tar;
        if (DetectCompression(head) is not CompressionFormat.None and not CompressionFormat.Zlib)
            return ModelFileKind.Compressed;
        if (isPickled && DetectCompression(head) == CompressionFormat.Zlib) return ModelFileKind.Compressed;
        return IsSafetensors(head) ? ModelFileKind.Safetensors : null;
    }

    /// <summary>
    /// Whether the file contains nothing that a model loader would execute: text, media or a known numeric format.
    /// Takes its relative path and its first <see cref="HeadBytes"/> bytes, or all if it is shorter.
    /// </summary>
    public static bool IsHarmless(string path, ReadOnlySpan<byte> head)
    {
        if (PlainTextDetector.IsTextInAnyEncoding(head)) return true;
        foreach (var magic in _harmless)
            if (head.StartsWith(magic))
                return true;
        // MP4 and AVIF; TensorFlow Lite.
        if (head.Length > 8 && (head[4..].StartsWith("ftyp"u8) || head[4..].StartsWith("TFL3"u8))) return true;
        var name = ModelPath.GetFileName(path);
        // A SentencePiece vocabulary is a protobuf that starts with a piece. TensorBoard logs have no signature.
        return (head[0] == 0x0A && (name.EndsWith(".model", StringComparison.OrdinalIgnoreCase)
                || name.EndsWith(".spm", StringComparison.OrdinalIgnoreCase)))
            || name.Contains("tfevents", StringComparison.Ordinal);
    }

    /// <summary>Detects the compression format.</summary>
    public static CompressionFormat DetectCompression(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith((ReadOnlySpan<byte>)[0x1F, 0x8B, 8])) return CompressionFormat.Gzip;
        // The other valid headers announce a preset dictionary, which no loader supplies.
        if (head is [0x78, 0x01 or 0x5E or 0x9C or 0xDA, ..]) return CompressionFormat.Zlib;
        return head.StartsWith("BZh"u8) || head.StartsWith((ReadOnlySpan<byte>)[0xFD, .. "7zXZ"u8])
            || head.StartsWith((ReadOnlySpan<byte>)[0x5D, 0, 0])
            || head.StartsWith((ReadOnlySpan<byte>)[.. "7z"u8, 0xBC])
            || head.StartsWith("Rar!"u8) || head.StartsWith((ReadOnlySpan<byte>)[0x04, 0x22, 0x4D, 0x18])
            || head.StartsWith((ReadOnlySpan<byte>)[0x28, 0xB5, 0x2F, 0xFD])
            ? CompressionFormat.Other
            : CompressionFormat.None;
    }

    /// <summary>Describes an executable, such as "a script". Returns null for other content.</summary>
    public static string? DescribeExecutable(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith("MZqFpD"u8)) return "a cross-platform program (llamafile)";
        if (head.StartsWith("\u007fELF"u8)) return "a Linux program or library";
        if (head.StartsWith("#!/"u8) || head.StartsWith("#! /"u8)) return "a script";
        if (IsPortableExecutable(head)) return "a Windows program or library";
        if (head.Length < 4) return null;
        return BinaryPrimitives.ReadUInt32BigEndian(head) is 0xFEEDFACE or 0xFEEDFACF or 0xCEFAEDFE or 0xCFFAEDFE
            ? "a macOS program or library"
            : null;
    }

    /// <summary>Whether the content is in ONNX Runtime's own format, which is sometimes named like ONNX.</summary>
    public static bool IsOrt(ReadOnlySpan<byte> head) => head.Length > 8 && head[4..].StartsWith("ORTM"u8);

    /// <summary>Whether the content is a zip archive with at least one member.</summary>
    public static bool IsZip(ReadOnlySpan<byte> head) => head.StartsWith("PK\u0003\u0004"u8);

    /// <summary>Whether the content is a pickle of protocol 2 or newer.</summary>
    public static bool IsPickle(ReadOnlySpan<byte> head) =>
        head.Length >= 2 && head[0] == 0x80 && head[1] is >= 2 and <= 5;

    private static bool IsSafetensors(ReadOnlySpan<byte> head) => head.Length > 9
        && BinaryPrimitives.ReadUInt64LittleEndian(head) is >= 2 and <= SafetensorsParser.MaxHeaderBytes
        && head[8] == '{' && head[9] is (byte)'"' or (byte)' ' or (byte)'}';

    private static bool IsPortableExecutable(ReadOnlySpan<byte> head)
    {
        if (head.Length < 64 || !head.StartsWith("MZ"u8)) return false;
        var at = BinaryPrimitives.ReadUInt32LittleEndian(head[60..]);
        return at <= (uint)head.Length - 4 && head[(int)at..].StartsWith("PE\0\0"u8);
    }
}

/// <summary>The compression format of a single file.</summary>
public enum CompressionFormat
{
    /// <summary>Not compressed.</summary>
    None,
    /// <summary>The gzip format (RFC 1952).</summary>
    Gzip,
    /// <summary>The zlib format (RFC 1950).</summary>
    Zlib,
    /// <summary>An unsupported format.</summary>
    Other,
}
