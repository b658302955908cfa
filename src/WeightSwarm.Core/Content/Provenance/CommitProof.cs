using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// The objects of a git repository that bind a model's files to a commit: the commit itself, the folders on the way to
/// the files, and the links among them. Nothing in it is believed: <see cref="CommitCheck"/> computes every id again.
/// </summary>
/// <param name="Commit">The commit object's bytes.</param>
/// <param name="Trees">Those of the folders, in the order in which the files need them.</param>
/// <param name="Links">The texts of symbolic links that lead to files.</param>
public sealed record CommitProof(
    ReadOnlyMemory<byte> Commit, ImmutableArray<ReadOnlyMemory<byte>> Trees, ImmutableArray<ReadOnlyMemory<byte>> Links)
{
    /// <summary>Largest serialised proof that is read, bytes.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>Takes from a repository what the files need, and nothing else.</summary>
    /// <param name="commit">The commit object's bytes.</param>
    /// <param name="paths">The model's files.</param>
    /// <param name="treeOf">The bytes of a tree by its id; null where it is not to be had.</param>
    /// <param name="linkOf">The text of a link by its id; null where links are files of their own.</param>
    public static CommitProof Gather(
        ReadOnlyMemory<byte> commit, IEnumerable<string> paths, Func<string, ReadOnlyMemory<byte>?> treeOf,
        Func<string, ReadOnlyMemory<byte>?> linkOf)
    {
        var trees = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        var links = new SortedDictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        if (GitCommit.Parse(commit.Span) is { } parsed)
        {
            // A walk asks once for each tree.
            var walk = new CommitWalk(
                id =>
                {
                    var tree = treeOf(id);
                    if (tree is { } bytes) trees.Add(bytes);
                    return tree;
                },
                id =>
                {
                    var link = linkOf(id);
                    if (link is { } text) links[id] = text;
                    return link;
                });
            foreach (var path in paths) walk.Find(parsed.Tree, path);
        }
        return new CommitProof(commit, trees.ToImmutable(), [.. links.Values]);
    }

    /// <summary>As it is served and kept: weightswarm.v1.CommitProof.</summary>
    public byte[] ToBytes()
    {
        var message = new V1.CommitProof { Commit = ByteString.CopyFrom(Commit.Span) };
        message.Trees.AddRange(Trees.Select(tree => ByteString.CopyFrom(tree.Span)));
        message.Links.AddRange(Links.Select(link => ByteString.CopyFrom(link.Span)));
        return message.ToByteArray();
    }

    /// <summary>Reads one from anybody; null for bytes that are none, or too many.</summary>
    public static CommitProof? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > MaxBytes) return null;
        try
        {
            var message = V1.CommitProof.Parser.ParseFrom(bytes);
            return new CommitProof(
                message.Commit.Memory, [.. message.Trees.Select(tree => tree.Memory)],
                [.. message.Links.Select(link => link.Memory)]);
        }
        catch (Exception e) when (ProtobufFault.IsMalformed(e))
        {
            return null;
        }
    }
}
