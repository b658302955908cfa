using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>A revision of a repository on Hugging Face or a compatible server.</summary>
/// <param name="Root">The server's base address; its path ends with a slash.</param>
/// <param name="Model">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Revision">A commit, a branch or a tag.</param>
public sealed record HubRevisionLocation(Uri Root, string Model, string Revision);

/// <summary>The address at which nodes check whether a model can still be downloaded from its origin.</summary>
/// <param name="Files">The base address of the model's files.</param>
/// <param name="Hub">The repository, if the address has the Hugging Face form; otherwise null.</param>
public sealed record OriginLocation(OriginUrl Files, HubRevisionLocation? Hub)
{
    /// <summary>Returns the URL that a catalogued model came from, or null if it is unknown.</summary>
    public static OriginLocation? FromEntry(CatalogueEntry entry, ReplicationPolicy policy) =>
        FromCommit(entry.FirstCommit, policy);

    /// <summary>Like <see cref="FromEntry"/>, but infers a missing origin from the given commit.</summary>
    public static OriginLocation? FromCommit(ModelCommit commit, ReplicationPolicy policy)
    {
        var address = commit.Entry.Origin.Length > 0 ? commit.Entry.Origin : InferAddress(commit, policy);
        if (address is null || OriginUrl.Parse(address, out _) is not { } files) return null;
        return new OriginLocation(files, files.ToString().Split('/') switch
        {
            [.. { Length: >= 3 } root, "datasets", var org, var name, "resolve", var at, ""] when commit.IsDataset =>
                Locate(root, $"{DatasetName.Prefix}{org}/{name}", at),
            [.. { Length: >= 3 } root, var org, var name, "resolve", var at, ""] => Locate(root, $"{org}/{name}", at),
            _ => null,
        });

        static HubRevisionLocation Locate(string[] root, string repository, string revision) =>
            new(new Uri(string.Join('/', root) + "/"), repository, Uri.UnescapeDataString(revision));
    }

    /// <summary>Whether an entry has the name and the revision of a commit on Hugging Face.</summary>
    public static bool NamesHubCommit(ModelCommit commit)
    {
        var mayBeFromHub = commit.Entry.Source.Length == 0 || commit.IsDataset;
        return mayBeFromHub && ModelName.IsCommit(commit.Revision.Split('+')[0])
            && ModelName.Parse(commit.Model, out _) is not null;
    }

    /// <summary>
    /// Infers the Hugging Face URL of a model that has a Git commit but no source URL, as when it was added from a
    /// local cache or clone. Returns null in private networks, whose model names must not leak, and in test networks,
    /// whose names are fictitious.
    /// </summary>
    private static string? InferAddress(ModelCommit commit, ReplicationPolicy policy) =>
        !policy.IsPrivate && policy.Timings == TimingProfile.Real && NamesHubCommit(commit)
            ? $"https://huggingface.co/{commit.Repository}/resolve/{commit.Revision.Split('+')[0]}/" : null;
}
