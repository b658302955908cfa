using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>Tells public commits from those that are gated, internal or their owner's work.</summary>
public static class PublicCommits
{
    private static readonly string[] _localDomains =
        [".local", ".localdomain", ".lan", ".home", ".internal", ".intranet", ".corp", ".arpa", ".box", ".ts.net"];

    /// <summary>Decides whether the catalogue allows a commit to be disclosed, or why not.</summary>
    public static Findability GetFindability(this ModelCommit commit)
    {
        if (commit.ProofHash is null) return Findability.NoProof;
        if (!commit.IsKnownPublic()) return Findability.NotKnownPublic;
        // The torrent discloses the files of the first commit.
        return commit.IsAttached && !commit.Entry.FirstCommit.IsProvedPublic()
            ? Findability.FirstCommitHidden : Findability.Findable;
    }

    /// <summary>Whether a commit has a proof and was public, regardless of its entry's first commit.</summary>
    public static bool IsProvedPublic(this ModelCommit commit) =>
        commit.ProofHash is not null && commit.IsKnownPublic();

    /// <summary>Whether a public hub offered a commit without a login. It may be gated or gone by now.</summary>
    public static bool IsKnownPublic(this ModelCommit commit)
    {
        if (commit.WasPublic) return true;
        // A download records its URL only if the model is not gated. An attached commit has no URL of its own.
        var path = $"/{commit.Repository}/resolve/{GitCommitProofVerifier.GetCommitId(commit.Revision)}/";
        return !commit.IsAttached && commit.Entry.Origin.EndsWith(path, StringComparison.OrdinalIgnoreCase)
            && OriginUrl.Parse(commit.Entry.Origin, out _) is { } origin && IsPublicHost(origin.Host);
    }

    /// <summary>Whether a lower-case host or an address looks like one on the internet. Resolves nothing.</summary>
    public static bool IsPublicHost(string host)
    {
        host = host.TrimEnd('.');
        return IPAddress.TryParse(host, out var address) ? IpAddressPrefix.IsPublic(address)
            : host.Contains('.') && !_localDomains.Any(domain => host.EndsWith(domain, StringComparison.Ordinal));
    }
}
