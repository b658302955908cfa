using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Replaces a file with an identical new one, so that a pool chooses its disk again.</summary>
internal static class FileRewriter
{
    // The smallest torrent piece, so that every hole survives.
    private const int BlockBytes = 16 << 10, BufferBytes = 64 * BlockBytes;

    /// <summary>
    /// Copies a file to <paramref name="scratch"/>, compares the two, and renames the copy over the original. Nothing
    /// may write to the file meanwhile. After a failure or a crash, the path still has the same contents.
    /// </summary>
    /// <exception cref="IOException">There is no space for the copy, or a disk failed.</exception>
    public static void Rewrite(string path, string scratch, CancellationToken cancellation)
    {
        File.Delete(scratch);
        try
        {
            using (var original = File.OpenRead(path))
            using (var copy = new FileStream(scratch, FileMode.CreateNew, FileAccess.ReadWrite))
            {
                CopySparse(original, copy, cancellation);
                copy.Flush(flushToDisk: true);
                if (!AreEqual(original, copy, cancellation)) throw new IOException($"the copy of {path} differs");
            }
            // File.Move would fall back to overwriting the original.
            if (Libc.Rename(Libc.CurrentFolder, scratch, Libc.CurrentFolder, path, flags: 0) != 0)
                throw new IOException($"{path} cannot be replaced: {Marshal.GetLastPInvokeErrorMessage()}");
            FileFlusher.FlushFolder(Path.GetDirectoryName(path)!);
        }
        finally
        {
            File.Delete(scratch);
        }
    }

    // Pools do not report holes, so this looks for zeros.
    private static void CopySparse(FileStream from, FileStream to, CancellationToken cancellation)
    {
        var buffer = new byte[BufferBytes];
        while (Read(from, buffer, cancellation) is { IsEmpty: false } bytes)
            for (var at = 0; at < bytes.Length; at += BlockBytes)
            {
                var block = bytes.Slice(at, Math.Min(BlockBytes, bytes.Length - at));
                if (block.ContainsAnyExcept((byte)0)) to.Write(block);
                else to.Position += block.Length;
            }
        to.SetLength(from.Length);
    }

    private static bool AreEqual(FileStream first, FileStream second, CancellationToken cancellation)
    {
        var (expected, actual) = (new byte[BufferBytes], new byte[BufferBytes]);
        first.Position = second.Position = 0;
        while (Read(first, expected, cancellation) is { IsEmpty: false } bytes)
            if (!bytes.SequenceEqual(Read(second, actual, cancellation)))
                return false;
        return true;
    }

    private static ReadOnlySpan<byte> Read(FileStream file, byte[] buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return buffer.AsSpan(0, file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
    }
}
