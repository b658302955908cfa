using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Sites;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>One node's copy of a commit. Its file list matches the proof; its torrent may still be false.</summary>
/// <param name="Holder">The address that answered.</param>
/// <param name="Seeder">Its BitTorrent address.</param>
/// <param name="Commit">Its description of the commit, which may be attached to another.</param>
/// <param name="Coverage">What the proof says about its file list.</param>
public sealed record FoundCopy(IPEndPoint Holder, IPEndPoint Seeder, ModelCommit Commit, CommitCoverage Coverage)
{
    /// <summary>The gateways at the holder's address. If there is one, the seeder may have none of the data.</summary>
    public IReadOnlyList<GatewayUrl> Gateways { get; init; } = [];

    internal IpAddressPrefix? Subnet => IpAddressPrefix.GetSubnet(Holder.Address);

    /// <summary>Orders copies by how much they have, and then by how many subnets have the same torrent.</summary>
    internal static List<FoundCopy> Rank(List<FoundCopy> copies)
    {
        var subnets = copies.DistinctBy(copy => (copy.Commit.ModelId, copy.Subnet))
            .CountBy(copy => copy.Commit.ModelId).ToDictionary();
        // A liar that lists many torrents comes last. The id breaks ties, so that a second run resumes the first.
        var sources = copies.ToLookup(copy => copy.Subnet);
        return
        [
            .. copies.OrderByDescending(copy => (copy.Coverage.ProvedBytes, copy.Commit.Files))
                .ThenByDescending(copy => subnets[copy.Commit.ModelId])
                .ThenBy(copy => sources[copy.Subnet].Count()).ThenBy(copy => copy.Commit.ModelId),
        ];
    }
}

/// <summary>A node's unchecked claim to have a commit. <c>MainMs</c> is when main was there in Unix ms, or 0.</summary>
public sealed record CommitClaim(IPEndPoint Holder, string Commit, int Files, long Bytes, long MainMs)
{
    /// <summary>Summarises a node's description of a commit.</summary>
    public static CommitClaim From(IPEndPoint holder, ModelCommit commit) => new(
        holder, GitCommitProofVerifier.GetCommitId(commit.Revision) ?? "", commit.Files, commit.Bytes,
        commit.Aliases.FindRef(GitRef.Main)?.SeenMs ?? 0);
}
