using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Computes the SHA-256 of a file in constant memory.</summary>
public static class FileHasher
{
    private const int BlockBytes = 1 << 20;

    /// <summary>Opens a file for sequential reading without locking out writers.</summary>
    public static SafeFileHandle Open(string path) => File.OpenHandle(
        path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, FileOptions.SequentialScan);

    /// <summary>Hashes a file from its start.</summary>
    /// <param name="file">The open file.</param>
    /// <param name="expectedBytes">Reading stops within one block after this size, in case the file is growing.</param>
    /// <param name="onBlock">Receives each block of up to 1 MiB with its offset.</param>
    /// <param name="cancellation">Checked before each block.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static Hash256 Compute(
        SafeFileHandle file, long expectedBytes, ReadOnlySpanAction<byte, long>? onBlock = null,
        CancellationToken cancellation = default)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var blockBytes = (int)Math.Clamp(expectedBytes, 1, BlockBytes);
        var buffer = ArrayPool<byte>.Shared.Rent(blockBytes);
        try
        {
            for (long offset = 0; offset <= expectedBytes;)
            {
                cancellation.ThrowIfCancellationRequested();
                var block = buffer.AsSpan(0, RandomAccess.Read(file, buffer.AsSpan(0, blockBytes), offset));
                if (block.IsEmpty) break;
                hash.AppendData(block);
                onBlock?.Invoke(block, offset);
                offset += block.Length;
            }
            return new Hash256(hash.GetHashAndReset());
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
