using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>An origin that names a commit on a public hub. Giving one states that the commit was public.</summary>
/// <param name="Hub">The server's URL without a trailing slash.</param>
/// <param name="Repository">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Commit">40 lower-case hexadecimal digits.</param>
public sealed record PublicOrigin(string Hub, string Repository, string Commit)
{
    /// <summary>Parses HUB/NAME/resolve/COMMIT/; null for any other form, or a host that is not public.</summary>
    public static PublicOrigin? Parse(string text)
    {
        if (OriginUrl.Parse(text, out _) is not { } url || !PublicCommits.IsPublicHost(url.Host)) return null;
        if (url.ToString().Split('/') is not [.. { Length: >= 5 } page, "resolve", var revision, ""]) return null;
        var (start, commit) = (page.Length - (page[^3] == "datasets" ? 3 : 2), revision.ToLowerInvariant());
        return ModelName.IsCommit(commit)
            ? new(string.Join('/', page[..start]), string.Join('/', page[start..]), commit) : null;
    }

    /// <summary>Whether a commit is this one, or a selection of its files.</summary>
    public bool Matches(ModelCommit commit) => Matches(commit.Repository, commit.Revision);

    /// <inheritdoc cref="Matches(ModelCommit)"/>
    public bool Matches(string repository, string revision) =>
        Repository.Equals(repository, StringComparison.OrdinalIgnoreCase)
        && GitCommitProofVerifier.GetCommitId(revision) == Commit;

    /// <summary>Returns the URL.</summary>
    public override string ToString() => $"{Hub}/{Repository}/resolve/{Commit}/";
}
