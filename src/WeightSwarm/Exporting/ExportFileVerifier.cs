using Microsoft.Win32.SafeHandles;
using WeightSwarm.Cli.Output;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Compares open files with the SHA-256 in the model's manifest.</summary>
internal sealed class ExportFileVerifier(ProgressDisplay.ProgressCallback report, CancellationToken cancellation)
{
    /// <summary>Returns whether an open file matches the model's file, optionally copying it while reading.</summary>
    public bool Matches(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle? copy = null)
    {
        var phase = $"{(copy is null ? "verifying" : "copying")} {Path.GetFileName(file.Path)}";
        void OnBlock(ReadOnlySpan<byte> block, long offset)
        {
            if (copy is not null) RandomAccess.Write(copy, block, offset);
            report(phase, (ulong)(offset + block.Length), file.Bytes);
        }
        return FileHasher.Compute(source, (long)file.Bytes, OnBlock, cancellation).ToString() == file.Sha256;
    }

    /// <summary>Throws if the SHA-256 of an open file that the node stores does not match the manifest.</summary>
    public void Verify(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle? copy = null)
    {
        if (!Matches(file, source, copy))
            throw new CommandException(
                ErrorCode.Corrupt,
                $"'{(file.Place.Length > 0 ? file.Place : file.Path)}' is damaged and was not exported: " +
                $"its SHA-256 is not {file.Sha256}");
    }

    /// <summary>Copies one of a file's parts to an offset in the target, and returns the offset of the next.</summary>
    public long Append(LocatedFileInfo file, SafeFileHandle part, SafeFileHandle target, long offset)
    {
        var buffer = new byte[1 << 20];
        var start = offset;
        while ((ulong)offset < file.Bytes && RandomAccess.Read(part, buffer, offset - start) is > 0 and var count)
        {
            cancellation.ThrowIfCancellationRequested();
            RandomAccess.Write(target, buffer.AsSpan(0, count), offset);
            offset += count;
            report($"copying {Path.GetFileName(file.Path)}", (ulong)offset, file.Bytes);
        }
        return offset;
    }
}
