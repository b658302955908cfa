namespace WeightSwarm.Core.Content.Models;

/// <summary>The commits among which a name is resolved, and what is known about them.</summary>
public sealed record NameScope(ImmutableArray<ModelCommit> Commits)
{
    /// <summary>Returns a commit's file list; null if it is unknown.</summary>
    public Func<ModelCommit, Manifest?> FindManifest { get; init; } = _ => null;

    /// <summary>Returns when an entry was catalogued, in Unix milliseconds. Null if the source has no dates.</summary>
    public Func<CatalogueEntry, long>? GetAddedMs { get; init; }

    /// <summary>Whether an entry's files need no download, which decides between otherwise equal entries.</summary>
    public Func<CatalogueEntry, bool> IsStored { get; init; } = _ => false;

    /// <summary>The commits whose proof is false, while another entry has a valid one.</summary>
    public ImmutableArray<ModelCommit> FalseClaims { get; init; } = [];

    /// <summary>Whether the name is the REPOSITORY@REVISION of an HTTP request, rather than a person's text.</summary>
    public bool IsRequest { get; init; }

    internal long GetCommitAddedMs(ModelCommit commit) =>
        commit.Attachment?.AddedMs ?? GetAddedMs?.Invoke(commit.Entry) ?? 0;

    // The weights of an attached commit are among the torrent's, whose file list is easier to get.
    internal Manifest? FindFiles(ModelCommit commit) => FindManifest(commit) ?? FindManifest(commit.Entry.FirstCommit);
}
