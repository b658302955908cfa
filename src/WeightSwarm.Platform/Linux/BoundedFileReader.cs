namespace WeightSwarm.Platform.Linux;

/// <summary>Reads files that may be damaged, huge, or replaced by a pipe or a device.</summary>
public static class BoundedFileReader
{
    private const int PipeSeconds = 5, DefaultMaxBytes = 64 << 20;

    /// <summary>
    /// Reads text from a file, pipe or device that the user named; null if it has more than <paramref name="maxChars"/>
    /// characters. A pipe must get a writer within 5 seconds, and end within 5 more unless <paramref name="mayWait"/>.
    /// </summary>
    /// <exception cref="IOException">The file is missing or unreadable, or the time ran out.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static string? ReadText(string path, int maxChars, bool mayWait = false)
    {
        var mayBlock = FileChangeStamp.Read(path) is { Kind: FileKind.Other };
        using var reader = Run(() => File.OpenText(path), mayBlock);
        return Run(Read, mayBlock && !mayWait);

        string? Read()
        {
            var (text, block) = (new StringBuilder(), new char[4096]);
            while (text.Length <= maxChars && reader.Read(block) is var count and > 0) text.Append(block, 0, count);
            return text.Length <= maxChars ? text.ToString() : null;
        }

        static T Run<T>(Func<T> work, bool hasTimeout)
        {
            if (!hasTimeout) return work();
            var task = Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            return Task.WaitAny([task], TimeSpan.FromSeconds(PipeSeconds)) == 0 ? task.GetAwaiter().GetResult()
                : throw new IOException($"it is a pipe or device that did not end within {PipeSeconds} seconds");
        }
    }

    /// <summary>Reads a regular file; null if it is missing, unreadable, too large or not a regular file.</summary>
    public static byte[]? TryRead(string path, long maxBytes) => TryRead(path, maxBytes, mayTruncate: false);

    /// <summary>Reads the start of a regular file. Returns no bytes if it is missing or unreadable.</summary>
    public static byte[] ReadStart(string path, int maxBytes = DefaultMaxBytes) =>
        TryRead(path, maxBytes, mayTruncate: true) ?? [];

    /// <summary>As <see cref="ReadStart"/>, split into trimmed lines. There is always at least one.</summary>
    public static string[] ReadLines(string path, int maxBytes = DefaultMaxBytes) =>
        [.. TextDecoder.ReadLines(ReadStart(path, maxBytes)).Select(line => line.Trim()).DefaultIfEmpty("")];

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

    private static byte[]? TryRead(string path, long maxBytes, bool mayTruncate)
    {
        try
        {
            if (FileChangeStamp.Read(path) is not { Kind: FileKind.File } stamp) return null;
            if (stamp.Bytes > maxBytes && !mayTruncate) return null;
            using var stream = new FileStream(FileHasher.Open(path), FileAccess.Read, bufferSize: 0);
            var bytes = new byte[Math.Min(stamp.Bytes, maxBytes)];
            stream.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
