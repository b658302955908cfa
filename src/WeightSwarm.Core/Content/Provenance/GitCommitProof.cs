using Google.Protobuf;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// The git objects that bind a model's files to a commit: the commit, and the trees and symbolic links that lead to the
/// files. Nothing in it is trusted: <see cref="GitCommitProofVerifier"/> recomputes every id.
/// </summary>
/// <param name="Commit">The commit object's bytes.</param>
/// <param name="Trees">The tree objects, in the order in which the files need them.</param>
/// <param name="Links">The targets of symbolic links that lead to files.</param>
public sealed record GitCommitProof(
    ReadOnlyMemory<byte> Commit, ImmutableArray<ReadOnlyMemory<byte>> Trees, ImmutableArray<ReadOnlyMemory<byte>> Links)
{
    /// <summary>Maximum serialised size, in bytes.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>Builds a proof from only the Git objects that lead from the commit to the given files.</summary>
    /// <param name="commit">The commit object's bytes.</param>
    /// <param name="paths">The model's files.</param>
    /// <param name="getTree">Returns a tree's bytes by id, or null if unavailable.</param>
    /// <param name="getLink">Returns a link's target by id, or null to treat the link as a plain file.</param>
    public static GitCommitProof Gather(
        ReadOnlyMemory<byte> commit, IEnumerable<string> paths, Func<string, ReadOnlyMemory<byte>?> getTree,
        Func<string, ReadOnlyMemory<byte>?> getLink)
    {
        var trees = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        var links = new SortedDictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        if (GitCommit.Parse(commit.Span) is { } parsed)
        {
            // The walk requests each tree only once.
            var walk = new GitTreeWalker(
                id =>
                {
                    var tree = getTree(id);
                    if (tree is { } bytes) trees.Add(bytes);
                    return tree;
                },
                id =>
                {
                    var link = getLink(id);
                    if (link is { } text) links[id] = text;
                    return link;
                });
            foreach (var path in paths) walk.Find(parsed.Tree, path);
        }
        return new GitCommitProof(commit, trees.ToImmutable(), [.. links.Values]);
    }

    /// <summary>Drops the objects that do not lead to the paths, with which a stranger could pad a proof.</summary>
    public GitCommitProof Trim(IEnumerable<string> paths)
    {
        var trees = GitCommitProofVerifier.IndexById("tree", Trees);
        var links = GitCommitProofVerifier.IndexById("blob", Links);
        return Gather(Commit, paths, id => trees.GetValueOrDefault(id), id => links.GetValueOrDefault(id));
    }

    /// <summary>Serialises the proof as weightswarm.v1.CommitProof, for storing and serving.</summary>
    public byte[] ToBytes()
    {
        var message = new V1.CommitProof { Commit = ByteString.CopyFrom(Commit.Span) };
        message.Trees.AddRange(Trees.Select(tree => ByteString.CopyFrom(tree.Span)));
        message.Links.AddRange(Links.Select(link => ByteString.CopyFrom(link.Span)));
        return message.ToByteArray();
    }

    /// <summary>Parses an untrusted proof. Returns null if it is malformed or too large.</summary>
    public static GitCommitProof? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxBytes) return null;
        try
        {
            var message = V1.CommitProof.Parser.ParseFrom(bytes);
            return new GitCommitProof(
                message.Commit.Memory, [.. message.Trees.Select(tree => tree.Memory)],
                [.. message.Links.Select(link => link.Memory)]);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }
}
