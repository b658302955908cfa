using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// A model file matched to its git object id in a commit. <c>IsPointer</c> means that the commit holds an LFS pointer
/// with the manifest's SHA-256 and size. Otherwise the id is a hash of the content, and can be checked only where the
/// content is available.
/// </summary>
public sealed record CommitFileMatch(ManifestFile File, string Id, bool IsPointer)
{
    /// <summary>Why the file cannot be the commit's, whatever its contents; empty if it can be.</summary>
    public string Fault { get; init; } = "";

    /// <summary>Describes the file, given that it contradicts the commit.</summary>
    public string DescribeMismatch() => Fault.Length > 0 ? Fault : $"'{File.Path}' differs from the file in the commit";

    /// <summary>Matches a file with the id that the commit has at its path.</summary>
    internal static CommitFileMatch Create(ManifestFile file, string id)
    {
        var isPointer = GitObject.ComputeId("blob", GitObject.CreateLfsPointer(file.Sha256, file.Bytes)) == id;
        var canBeBlob = file.Bytes == 0 ? id == GitObject.ComputeId("blob", []) : file.Bytes <= GitObject.MaxBlobBytes;
        var match = new CommitFileMatch(file, id, isPointer);
        return isPointer || canBeBlob ? match : match with { Fault = match.DescribeMismatch() };
    }

    /// <summary>Describes a file whose path leads to no file of the commit.</summary>
    internal static CommitFileMatch CreateAbsent(ManifestFile file, string problem) =>
        new(file, "", IsPointer: false) { Fault = $"'{file.Path}' {problem}" };
}

/// <summary>
/// A git commit and what it has at the paths of a model's files. Every hash on the way to them was recomputed.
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
        var (chain, problem) = Match(proof, revision, manifest);
        var faulty = chain?.Files.FirstOrDefault(file => file.Fault.Length > 0);
        return faulty is null ? (chain, problem) : (null, faulty.Fault);
    }

    /// <summary>
    /// Like <see cref="Verify"/>, but fails only if the proof is not that of the revision. Files that contradict it
    /// have a <see cref="CommitFileMatch.Fault"/>.
    /// </summary>
    public static (VerifiedCommit? Chain, string Problem) Match(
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
            files.Add(
                item is null ? CommitFileMatch.CreateAbsent(file, problem) : CommitFileMatch.Create(file, item.Id));
        }
        return (new VerifiedCommit(id, commit, files.MoveToImmutable()), "");
    }

    // The values are nullable so that a missing object reads as null, not as an empty one.
    internal static SortedDictionary<string, ReadOnlyMemory<byte>?> IndexById(
        string type, ImmutableArray<ReadOnlyMemory<byte>> objects)
    {
        var byId = new SortedDictionary<string, ReadOnlyMemory<byte>?>(StringComparer.Ordinal);
        foreach (var bytes in objects) byId[GitObject.ComputeId(type, bytes.Span)] = bytes;
        return byId;
    }
}
