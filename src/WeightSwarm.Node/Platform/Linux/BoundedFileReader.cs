namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Reads files that may be damaged, huge, or replaced by a pipe or a device.</summary>
internal static class BoundedFileReader
{
    /// <summary>Reads a regular file; null if it is missing, unreadable, too large or not a regular file.</summary>
    public static byte[]? TryRead(string path, long maxBytes)
    {
        try
        {
            if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp || stamp.Bytes > maxBytes) return null;
            using var stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 0);
            var bytes = new byte[stamp.Bytes];
            stream.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Reads and trims a file in /proc or /sys; empty if it is missing or unreadable.</summary>
    public static string ReadKernelFile(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>Whether a regular file has exactly these bytes.</summary>
    public static bool HasContent(string path, ReadOnlySpan<byte> bytes) =>
        TryRead(path, bytes.Length) is { } found && bytes.SequenceEqual(found);

    /// <summary>Whether a regular file has this size and SHA-256. It is streamed, so memory use is constant.</summary>
    public static bool HasHash(string path, long bytes, Hash256 hash)
    {
        try
        {
            if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp || stamp.Bytes != bytes) return false;
            using var file = FileHasher.Open(path);
            return FileHasher.Compute(file, bytes) == hash;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
