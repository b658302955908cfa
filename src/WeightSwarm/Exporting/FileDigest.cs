using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Compares open files with the SHA-256 in the model's manifest.</summary>
internal sealed class FileDigest(ProgressDisplay.Report report, CancellationToken cancellation)
{
    /// <summary>The error code for a file of the node that fails verification.</summary>
    public const string Corrupt = "corrupt";

    private readonly byte[] _buffer = new byte[1 << 20];

    /// <summary>Returns whether an open file matches the model's file, optionally copying it while reading.</summary>
    public bool Matches(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle? copy = null)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var phase = $"{(copy is null ? "verifying" : "copying")} {Path.GetFileName(file.Path)}";
        long done = 0;
        while ((ulong)done <= file.Bytes && RandomAccess.Read(source, _buffer, done) is var read and > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            hash.AppendData(_buffer, 0, read);
            if (copy is not null) RandomAccess.Write(copy, _buffer.AsSpan(0, read), done);
            report(phase, (ulong)(done += read), file.Bytes);
        }
        return (ulong)done == file.Bytes && Convert.ToHexStringLower(hash.GetHashAndReset()) == file.Sha256;
    }

    /// <summary>Like <see cref="Matches"/>, but throws on a mismatch. Used for the node's own files.</summary>
    /// <exception cref="CliException">The hash does not match.</exception>
    public void Verify(LocatedFileInfo file, SafeFileHandle source, SafeFileHandle? copy = null)
    {
        if (!Matches(file, source, copy))
            throw new CliException(
                ExitCode.VerificationFailed, Corrupt,
                $"'{file.Place}' is damaged and was not exported: its SHA-256 is not {file.Sha256}");
    }
}
