using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Merges authentic proofs of one commit, each of which has only the trees of its own files.</summary>
internal sealed class CommitObjects
{
    // Trees that repeat each other can describe any number of paths.
    private const int MaxExpandedPaths = 100_000;

    private readonly SortedDictionary<string, ReadOnlyMemory<byte>> _trees = new(StringComparer.Ordinal),
        _links = new(StringComparer.Ordinal);
    private ReadOnlyMemory<byte> _commit;

    public static CommitFileListing CreateListing(GitCommitProof proof) =>
        new(GitCommit.Parse(proof.Commit.Span)!.Tree, proof.Trees);

    /// <summary>Lists the paths other than these files, entering the folders whose trees are known.</summary>
    public static List<string> ListOthers(CommitFileListing listing, IEnumerable<string> files)
    {
        var (others, pending) = (new List<string>(), new Queue<string>(listing.ListOthers(files)));
        var expanded = 0;
        while (pending.TryDequeue(out var path))
        {
            var isWithinLimits = expanded < MaxExpandedPaths && path.Length < ModelPath.MaxPathBytes;
            if (isWithinLimits && listing.ListFolder(path) is { } names)
            {
                expanded += names.Count;
                foreach (var name in names) pending.Enqueue($"{path}/{name}");
            }
            else others.Add(path);
        }
        return others;
    }

    public void Add(GitCommitProof? proof)
    {
        if (proof is null) return;
        _commit = proof.Commit;
        foreach (var tree in proof.Trees) _trees.TryAdd(GitObject.ComputeId("tree", tree.Span), tree);
        foreach (var link in proof.Links) _links.TryAdd(GitObject.ComputeId("blob", link.Span), link);
    }

    /// <summary>Returns the merged proof; null if none was added.</summary>
    public GitCommitProof? ToProof() =>
        _commit.IsEmpty ? null : new GitCommitProof(_commit, [.. _trees.Values], [.. _links.Values]);
}
