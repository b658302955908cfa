using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>A file of a model with what a commit says of it.</summary>
/// <param name="File">The manifest's file.</param>
/// <param name="Id">The git id under which the commit has it.</param>
/// <param name="IsPointer">
/// The commit names its SHA-256 and size, which are the manifest's. Else the id is that of its bytes, and shows whether
/// they are the commit's only where they are here.
/// </param>
public sealed record BoundFile(ManifestFile File, string Id, bool IsPointer);

/// <summary>A commit that a model's files are bound to. Every hash on the way was computed.</summary>
/// <param name="Id">The commit's id, 40 hexadecimal digits.</param>
/// <param name="Commit">What it says.</param>
/// <param name="Files">All files of the model, in the manifest's order.</param>
public sealed record CommitChain(string Id, GitCommit Commit, ImmutableArray<BoundFile> Files);

/// <summary>Follows a proof from the commit to each file of a model.</summary>
public static class CommitCheck
{
    /// <summary>The commit that a revision names: all of it, or before the mark of a choice of files; else
    /// null.</summary>
    public static string? CommitOf(string revision)
    {
        var commit = revision.Split('+')[0];
        return ModelName.IsCommit(commit) ? commit : null;
    }

    /// <summary>The chain; null, and in words what is wrong.</summary>
    /// <param name="proof">From anybody.</param>
    /// <param name="revision">The model's; it has to name the commit.</param>
    /// <param name="manifest">The model's.</param>
    public static (CommitChain? Chain, string Problem) Run(CommitProof proof, string revision, Manifest manifest)
    {
        var id = GitObject.IdOf("commit", proof.Commit.Span);
        if (CommitOf(revision) != id) return (null, $"it is of the commit {id}, and the revision is {revision}");
        if (GitCommit.Parse(proof.Commit.Span) is not { } commit) return (null, $"{id} is no commit");
        var trees = ById("tree", proof.Trees);
        var links = ById("blob", proof.Links);
        var walk = new CommitWalk(tree => Of(trees, tree), link => Of(links, link));
        var files = ImmutableArray.CreateBuilder<BoundFile>(manifest.Files.Length);
        foreach (var file in manifest.Files)
        {
            var (item, problem) = walk.Find(commit.Tree, file.Path);
            if (item is null) return (null, $"'{file.Path}' {problem}");
            var isPointer = GitObject.IdOf("blob", GitObject.PointerTo(file.Sha256, file.Bytes)) == item.Id;
            if (!isPointer && file.Bytes > GitObject.MaxBlobBytes)
                return (null, $"'{file.Path}' is another file in the commit");
            files.Add(new BoundFile(file, item.Id, isPointer));
        }
        return (new CommitChain(id, commit, files.MoveToImmutable()), "");
    }

    private static SortedDictionary<string, ReadOnlyMemory<byte>> ById(
        string type, ImmutableArray<ReadOnlyMemory<byte>> objects)
    {
        var byId = new SortedDictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (var bytes in objects) byId[GitObject.IdOf(type, bytes.Span)] = bytes;
        return byId;
    }

    private static ReadOnlyMemory<byte>? Of(SortedDictionary<string, ReadOnlyMemory<byte>> objects, string id)
    {
        // In one expression with the bytes, null would become an empty object.
        if (objects.TryGetValue(id, out var bytes)) return bytes;
        return null;
    }
}
