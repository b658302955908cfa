using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// A model file matched to its git object id in a commit. <c>IsPointer</c> means that the commit holds an LFS pointer
/// with the manifest's SHA-256 and size. Otherwise the id is a hash of the content, and can be checked only where the
/// content is available.
/// </summary>
public sealed record CommitFileMatch(ManifestFile File, string Id, bool IsPointer);

/// <summary>
/// A git commit that is proven to contain a model's files: every hash from the commit to the files was recomputed.
/// <c>Id</c> has 40 hexadecimal digits, and <c>Files</c> lists all files in manifest order.
/// </summary>
public sealed record VerifiedCommit(string Id, GitCommit Commit, ImmutableArray<CommitFileMatch> Files);

/// <summary>
/// Verifies that a model's files belong to a Git commit, by recomputing the hashes from the commit down to each file.
/// </summary>
public static class GitCommitProofVerifier
{
    /// <summary>Returns the commit hash of a revision named COMMIT or COMMIT+SUFFIX; null for any other name.</summary>
    public static string? GetCommitId(string revision)
    {
        var commit = revision.Split('+')[0];
        return ModelName.IsCommit(commit) ? commit : null;
    }

    /// <summary>
    /// Verifies an untrusted proof that a model's files belong to the git commit that its revision names. Returns the
    /// verified commit, or null and an error message.
    /// </summary>
    public static (VerifiedCommit? Chain, string Problem) Verify(
        GitCommitProof proof, string revision, Manifest manifest)
    {
        var id = GitObject.ComputeId("commit", proof.Commit.Span);
        if (GetCommitId(revision) != id)
            return (null, $"the proof is for the commit {id}, but the revision is {revision}");
        if (GitCommit.Parse(proof.Commit.Span) is not { } commit) return (null, $"{id} is not a commit");
        var trees = IndexById("tree", proof.Trees);
        var links = IndexById("blob", proof.Links);
        var walk = new GitTreeWalker(tree => trees.GetValueOrDefault(tree), link => links.GetValueOrDefault(link));
        var files = ImmutableArray.CreateBuilder<CommitFileMatch>(manifest.Files.Length);
        foreach (var file in manifest.Files)
        {
            var (item, problem) = walk.Find(commit.Tree, file.Path);
            if (item is null) return (null, $"'{file.Path}' {problem}");
            var isPointer = GitObject.ComputeId("blob", GitObject.CreateLfsPointer(file.Sha256, file.Bytes)) == item.Id;
            if (!isPointer && file.Bytes > GitObject.MaxBlobBytes)
                return (null, $"'{file.Path}' differs from the file in the commit");
            files.Add(new CommitFileMatch(file, item.Id, isPointer));
        }
        return (new VerifiedCommit(id, commit, files.MoveToImmutable()), "");
    }

    // The values are nullable so that a missing object reads as null, not as an empty one.
    private static SortedDictionary<string, ReadOnlyMemory<byte>?> IndexById(
        string type, ImmutableArray<ReadOnlyMemory<byte>> objects)
    {
        var byId = new SortedDictionary<string, ReadOnlyMemory<byte>?>(StringComparer.Ordinal);
        foreach (var bytes in objects) byId[GitObject.ComputeId(type, bytes.Span)] = bytes;
        return byId;
    }
}
