using System.Security.Cryptography;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>
/// Compares a file with its recorded checksums while it is read. Computes each algorithm once, except SHA-256, which
/// the caller has anyway. Not thread-safe.
/// </summary>
internal sealed class ChecksumVerifier(ScannedFile file) : IDisposable
{
    private readonly IncrementalHash[] _hashes =
    [
        .. file.Checksums.Where(checksum => checksum.Hex.Length != 2 * Hash256.Size)
            .DistinctBy(checksum => (checksum.IsGitId, checksum.Hex.Length))
            .Select(checksum => checksum.IsGitId ? GitObject.StartHash("blob", file.Bytes)
                : IncrementalHash.CreateHash(checksum.Hex.Length switch
                {
                    32 => HashAlgorithmName.MD5,
                    40 => HashAlgorithmName.SHA1,
                    _ => HashAlgorithmName.SHA512,
                })),
    ];

    /// <summary>Returns the checksums of a file that its SHA-256 does not confirm.</summary>
    public static ImmutableArray<FileChecksum> ListUnconfirmed(ScannedFile file, Hash256 sha256) =>
        file.Checksums.RemoveAll(checksum => checksum.Hex == (checksum.IsGitId
            ? GitObject.ComputeId("blob", GitObject.CreateLfsPointer(sha256, file.Bytes)) : sha256.ToString()));

    public void Append(ReadOnlySpan<byte> block)
    {
        foreach (var hash in _hashes) hash.AppendData(block);
    }

    /// <summary>Returns the checksums that do not match, once the whole file has been appended.</summary>
    public ImmutableArray<FileChecksum> Finish(Hash256 sha256)
    {
        var computed = Array.ConvertAll(_hashes, hash => Convert.ToHexStringLower(hash.GetHashAndReset()));
        return ListUnconfirmed(file, sha256).RemoveAll(checksum => computed.Contains(checksum.Hex));
    }

    public void Dispose()
    {
        foreach (var hash in _hashes) hash.Dispose();
    }
}
