using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using PieceLength = WeightSwarm.Core.Content.Torrents.PieceLength;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>Reads and hashes the byte ranges of a timed challenge (an audit with a response deadline).</summary>
internal static class AuditedRangeHasher
{
    private const int BufferBytes = 1 << 20;

    /// <summary>Computes SHA-256 over the challenge's nonce followed by the requested byte ranges, in order.</summary>
    /// <exception cref="IOException">A file is missing, too short or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to a file is denied.</exception>
    public static Hash256 Compute(
        ReplicaTable replica, TimedAuditChallenge challenge, SliceMerkleLeafMap layout,
        ImmutableArray<MerkleLeafRange> runs, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(challenge.Nonce.ToArray());
        var buffer = new byte[BufferBytes];
        foreach (var run in runs)
        {
            var offset = run.FirstLeaf * PieceLength.LeafBytes;
            var end = Math.Min(layout.GetFile(run.File).Bytes, (run.FirstLeaf + run.Leaves) * PieceLength.LeafBytes);
            while (offset < end)
            {
                cancellation.ThrowIfCancellationRequested();
                var part = buffer.AsMemory(0, (int)Math.Min(BufferBytes, end - offset));
                replica.Read(challenge.Model, run.File, offset, part);
                hash.AppendData(part.Span);
                offset += part.Length;
            }
        }
        return new Hash256(hash.GetHashAndReset());
    }
}
