using System.IO.Compression;
using Google.Protobuf;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;
using Entry = WeightSwarm.Core.Content.Models.Entry;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Checked proofs as the command line gets them.</summary>
internal static class ProofReplies
{
    // The bytes of small files go along, so that git finds nothing missing; of that many, and no larger ones.
    private const long MaxFileBytes = 1 << 20, MaxAllBytes = 64 << 20;

    /// <summary>For whoever asked for the proof.</summary>
    /// <param name="entry">The model.</param>
    /// <param name="found">What checking it has shown.</param>
    /// <param name="pathOf">Where a file lies whole, when the objects of git are wanted, too; else null.</param>
    /// <exception cref="ControlException">There is none that holds.</exception>
    public static ProofInfo Of(Entry entry, ProofFinding found, Func<ManifestFile, string?>? pathOf)
    {
        if (found.IsRefused)
            throw new ControlException(
                ControlExit.VerificationFailed, "proof-refused",
                $"{entry.Model} is not proven to be the original: {found.Problem}. The model itself is as it was "
                    + "catalogued");
        if (found.Problem.Length > 0)
            throw new ControlException(
                ControlExit.Incomplete, "proof-not-here", $"{entry.Model}: {found.Problem}; try again later");
        if (found.Proof is not { } proof)
            throw new ControlException(
                ControlExit.NotFound, "no-proof",
                $"nobody kept a proof of {entry.Model}@{entry.Revision} when it was added: its files are those that "
                    + "were catalogued, and nothing here says where they came from");
        var info = Of(found);
        if (pathOf is not null) info.Objects.AddRange([.. ObjectsOf(proof), .. SmallFiles(proof.Chain, pathOf)]);
        return info;
    }

    /// <summary>For whoever asked for something else.</summary>
    public static ProofInfo Of(ProofFinding found)
    {
        if (found.Proof is not { Chain: var chain }) return new ProofInfo { Problem = found.Problem };
        var (commit, byHash) = (chain.Commit, chain.Files.Where(file => file.IsPointer).ToList());
        return new ProofInfo
        {
            Commit = chain.Id,
            Title = commit.Title,
            Author = commit.Author.Name,
            AuthoredMs = (ulong)commit.Author.UnixS * 1000,
            Committer = commit.Committer.Name,
            CommittedMs = (ulong)commit.Committer.UnixS * 1000,
            Signed = commit.IsSigned,
            Parents = (uint)commit.Parents,
            Files = (uint)chain.Files.Length,
            Bytes = (ulong)chain.Files.Sum(file => file.File.Bytes),
            FilesBySha256 = (uint)byHash.Count,
            BytesBySha256 = (ulong)byHash.Sum(file => file.File.Bytes),
            FilesCompared = (uint)found.Compared.Files,
            BytesCompared = (ulong)found.Compared.Bytes,
        };
    }

    /// <summary>All that git needs to follow the chain itself, the pointers to large files included.</summary>
    private static IEnumerable<StoredObject> ObjectsOf(CheckedProof proof) =>
    [
        Stored("commit", proof.Proof.Commit.Span),
        .. proof.Proof.Trees.Select(tree => Stored("tree", tree.Span)),
        .. proof.Proof.Links.Select(link => Stored("blob", link.Span)),
        .. proof.Chain.Files.Where(file => file.IsPointer)
            .Select(file => Stored("blob", GitObject.PointerTo(file.File.Sha256, file.File.Bytes))),
    ];

    private static IEnumerable<StoredObject> SmallFiles(CommitChain chain, Func<ManifestFile, string?> pathOf)
    {
        var left = MaxAllBytes;
        foreach (var file in chain.Files.Where(file => !file.IsPointer && file.File.Bytes <= MaxFileBytes))
        {
            left -= file.File.Bytes;
            if (left < 0) yield break;
            // Disks do not always have a file for nothing.
            var bytes = file.File.Bytes == 0 ? [] : Read(pathOf(file.File));
            if (bytes is not null && Stored("blob", bytes) is var blob && blob.Id == file.Id)
                yield return blob;
        }
    }

    private static byte[]? Read(string? path)
    {
        try
        {
            return path is null ? null : File.ReadAllBytes(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static StoredObject Stored(string type, ReadOnlySpan<byte> content)
    {
        using var stored = new MemoryStream();
        using (var zlib = new ZLibStream(stored, CompressionLevel.Optimal, leaveOpen: true))
        {
            zlib.Write(GitObject.HeaderOf(type, content.Length));
            zlib.Write(content);
        }
        return new StoredObject
        {
            Id = GitObject.IdOf(type, content),
            Content = ByteString.CopyFrom(stored.GetBuffer().AsSpan(0, (int)stored.Length)),
        };
    }
}
