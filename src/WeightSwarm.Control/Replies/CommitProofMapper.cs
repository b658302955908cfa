using System.IO.Compression;
using Google.Protobuf;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;

namespace WeightSwarm.Control.Replies;

/// <summary>Maps the results of checking that a model's files match its Git commit to control API replies.</summary>
public sealed class CommitProofMapper(
    SwarmHandle swarm, CommitProofProvider proofs, IStoredModelSource models, ContentAddressedStore store)
{
    // Small files are included, up to these limits, so that git finds no missing objects.
    private const long MaxFileBytes = 1 << 20, MaxTotalBytes = 64 << 20;

    /// <summary>Checks a model against its commit proof. The reply can include the Git objects.</summary>
    /// <exception cref="CommandException">The proof is missing or invalid.</exception>
    public async Task<ProofInfo> VerifyAsync(
        ModelContent content, bool withObjects, CancellationToken cancellation)
    {
        var commit = content.Commit;
        var getPath = LocalModelFileLocator.CreatePathResolver(models, content, store);
        var holders = await swarm.GetHoldersAsync(commit.ModelId, cancellation);
        var found = await proofs.VerifyAsync(content, holders, getPath, isHashed: false, cancellation);
        if (!found.Compared.Mismatches.IsEmpty)
            throw new CommandException(
                ErrorCode.ProofRefused, new CommitProofPolicy().DescribeRefusal(commit, found.Problem));
        if (found.Compared.LfsPointer is not null)
            throw new CommandException(
                ErrorCode.ProofRefused,
                $"{commit.Model} lacks a file of its Git commit: {found.Problem}; add the model again with that file");
        if (found.IsRejected)
            throw new CommandException(
                ErrorCode.ProofRefused,
                $"{commit.Model} could not be proven to match its Git commit: {found.Problem}. Only its origin " +
                "is in doubt: the model has not changed since it was catalogued");
        if (found.Problem.Length > 0)
            throw new CommandException(ErrorCode.ProofNotHere, $"{commit.Model}: {found.Problem}; try again later");
        if (found.Proof is not { } proof)
            throw new CommandException(
                ErrorCode.NoProof,
                $"{commit.Model}@{commit.Revision} was added without proof that it matches a Git commit: its files " +
                "match the catalogue, but there is no record of where they came from");
        var info = Map(found);
        if (withObjects) info.Objects.AddRange([.. ListObjects(proof), .. ListSmallFiles(proof.Chain, getPath)]);
        return info;
    }

    /// <summary>Summarises a commit proof. A failed check is described in the result, not thrown.</summary>
    internal static ProofInfo Map(CommitProofResult found)
    {
        if (found is not { Proof.Chain: var chain, Problem: "" })
            return new ProofInfo { Problem = found.Problem, WrongFile = found.Compared.Problem.Length > 0 };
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

    /// <summary>Lists the Git objects and LFS pointers needed to check the files against the commit with git.</summary>
    private static IEnumerable<StoredObject> ListObjects(VerifiedCommitProof proof) =>
    [
        ToStoredObject("commit", proof.Proof.Commit.Span),
        .. proof.Proof.Trees.Select(tree => ToStoredObject("tree", tree.Span)),
        .. proof.Proof.Links.Select(link => ToStoredObject("blob", link.Span)),
        .. proof.Chain.Files.Where(file => file.IsPointer)
            .Select(file => ToStoredObject("blob", GitObject.CreateLfsPointer(file.File.Sha256, file.File.Bytes))),
    ];

    private static IEnumerable<StoredObject> ListSmallFiles(VerifiedCommit chain, Func<ManifestFile, string?> getPath)
    {
        var bytesLeft = MaxTotalBytes;
        foreach (var file in chain.Files.Where(file => !file.IsPointer && file.File.Bytes <= MaxFileBytes))
        {
            bytesLeft -= file.File.Bytes;
            if (bytesLeft < 0) yield break;
            // An empty file may not exist on disk.
            var bytes = file.File.Bytes == 0 ? []
                : getPath(file.File) is { } path ? TryRead(path) : null;
            if (bytes is not null && ToStoredObject("blob", bytes) is var blob && blob.Id == file.Id)
                yield return blob;
        }
    }

    private static byte[]? TryRead(string path)
    {
        try
        {
            return DiskFiles.TryRead(path, MaxFileBytes);
        }
        catch (VolumeNotRespondingException)
        {
            return null;
        }
    }

    private static StoredObject ToStoredObject(string type, ReadOnlySpan<byte> content)
    {
        using var stored = new MemoryStream();
        using (var zlib = new ZLibStream(stored, CompressionLevel.Optimal, leaveOpen: true))
        {
            zlib.Write(GitObject.CreateHeader(type, content.Length));
            zlib.Write(content);
        }
        return new StoredObject
        {
            Id = GitObject.ComputeId(type, content),
            Content = ByteString.CopyFrom(stored.GetBuffer().AsSpan(0, (int)stored.Length)),
        };
    }
}
