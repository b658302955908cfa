using System.Text.Json.Serialization;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Dependencies;

namespace WeightSwarm.Import.Follow;

/// <summary>A repository's latest commit, and the progress with it. The JSON names are a stored format.</summary>
/// <param name="Listed">The latest listing.</param>
/// <param name="SeenMs">When this commit was first listed, in Unix milliseconds.</param>
/// <param name="IsNew">
/// Whether it was published after the rule's first check, has no weights and is needed by such a publication, or has
/// been lost.
/// </param>
public sealed record FollowedRepository(ListedRepository Listed, long SeenMs, bool IsNew)
{
    /// <summary>The name to show to users.</summary>
    [JsonIgnore]
    public string Name => Listed.Site?.Label ?? Listed.Reference ?? Listed.Name;

    internal string Key => Listed.Key;

    /// <summary>The key, and the former names under which entries and jobs may exist.</summary>
    internal IEnumerable<string> Keys => FormerNames.Prepend(IsDependency ? Listed.Name : Key);

    /// <summary>Whether the rule has it only because another model needs it, and not from its listing.</summary>
    internal bool IsDependency => Listed.Reference is not null;

    /// <summary>Null unless one of the rule's models needs this repository.</summary>
    public RepositoryNeed? Need { get; init; }

    /// <summary>The commit's dependencies as NAME[@REVISION]; null until they have been read from the hub.</summary>
    public ImmutableList<string>? Requires { get; init; }

    /// <summary>The note about branches with other weights; null or empty if none is known.</summary>
    public string? BranchNote { get; init; }

    /// <summary>When <see cref="Requires"/> was last requested, in Unix milliseconds; 0 if never.</summary>
    public long SurveyedMs { get; init; }

    /// <summary>The earlier names that no other repository has taken.</summary>
    public ImmutableList<string> FormerNames { get => field ?? []; init; } = [];

    /// <summary>Whether the source no longer lists the repository.</summary>
    public bool IsGone { get; init; }

    /// <summary>When it was first missing from a listing, in Unix milliseconds; 0 if listed or unknown.</summary>
    public long GoneMs { get; init; }

    /// <summary>When the commits began that have followed each other without a long pause; 0 if unknown.</summary>
    public long BusySinceMs { get; init; }

    /// <summary>Null unless the name belonged to another repository, and no curator has accepted this one.</summary>
    public OwnerChange? NewOwner { get; init; }

    /// <summary>The number of catalogued revisions at the last plan.</summary>
    public int Revisions { get; init; }

    /// <summary>Prevents a second download while the catalogue is incomplete after the loss of the database.</summary>
    public bool WasCatalogued { get; init; }

    /// <summary>Keeps a withdrawal in force after a rename or the loss of the database.</summary>
    public bool WasWithdrawn { get; init; }

    /// <summary>The revision that some rule is downloading, until its job's result is recorded; else null.</summary>
    public string? JobRevision { get; init; }

    /// <summary>The size of the last download that this rule started; 0 if it started none.</summary>
    public long ChargedBytes { get; init; }

    /// <summary>Whether this rule has started a download of the repository.</summary>
    internal bool WasCharged => ChargedBytes > 0;

    /// <summary>
    /// The bytes that each download of this rule has cost its budget, by commit. Null if it started none, or an older
    /// version did, which charged every revision in full.
    /// </summary>
    public ImmutableDictionary<string, long>? Charges { get; init; }

    /// <summary>The size of the commit; 0 until it has been inspected.</summary>
    public long Bytes { get; init; }

    /// <summary>The commit's inspection result; null until it is inspected, and for a site.</summary>
    public InspectedCommit? Head { get; init; }

    /// <summary>Null until the commit has been inspected.</summary>
    public FollowVerdict? Verdict { get; init; }

    /// <summary>Why the owner is told that this publication is not preserved; usually null.</summary>
    public FollowVerdict? Missed { get; init; }

    /// <summary>The number of failed attempts with this commit.</summary>
    public int Failures { get; init; }

    /// <summary>The bytes of the commit that none of the repository's catalogued revisions has.</summary>
    internal long NewBytes => Head?.NewBytes ?? Bytes;

    /// <summary>Whether the commit keeps nearly all of a catalogued revision, unlike a new checkpoint.</summary>
    internal bool IsCorrection => NewBytes <= Bytes / 10;

    /// <summary>The SPDX expression from the card and, once inspected, the licence files; empty if unknown.</summary>
    internal string Licence => Head?.Licence ?? Listed.Licence;
}

/// <summary>The reason why a rule wants a dependency.</summary>
/// <param name="By">A model that needs it.</param>
/// <param name="IsDue">Whether that model is catalogued, rather than queued.</param>
public sealed record RepositoryNeed(string By, bool IsDue);

/// <summary>The result of inspecting a commit.</summary>
/// <param name="NewBytes">The size of the files that none of the repository's catalogued revisions has.</param>
/// <param name="Licence">An SPDX expression; empty if unknown.</param>
/// <param name="SameAs">The id, in hex, of a catalogued revision with exactly these files; usually null.</param>
public sealed record InspectedCommit(long NewBytes, string Licence, string? SameAs = null)
{
    /// <summary>Whether a catalogued revision decides the licence; null if an older version inspected it.</summary>
    public bool? InheritsLicence { get; init; }

    /// <summary>Whether a catalogued revision has its weights, so that it needs no space or budget.</summary>
    public bool IsSmall { get; init; }

    /// <summary>Whether it has no weights, like a repository of code; false if an older version inspected it.</summary>
    public bool LacksWeights { get; init; }
}

/// <summary>The discovery that a repository is not the one whose files the catalogue has under its name.</summary>
/// <param name="SinceMs">When it was noticed, in Unix milliseconds.</param>
/// <param name="FormerId">The server's id of the repository that had the name; null if unknown.</param>
/// <param name="IsWholeLab">Whether the name is new, but all of the organisation's repositories have gone.</param>
public sealed record OwnerChange(long SinceMs, string? FormerId = null, bool IsWholeLab = false);

/// <summary>
/// A public repository as its server lists it. The licence is the card's SPDX expression, or empty. Times are Unix
/// milliseconds, or 0 if unknown. The commit is empty if the server does not serve the repository.
/// </summary>
public sealed record ListedRepository(
    string Name, string Commit, string Licence, bool IsGated, uint Likes, long CreatedMs, long ModifiedMs)
{
    private const long RecentMs = 3 * 86_400_000;

    /// <summary>The server's own id, which survives a rename; may be null or empty.</summary>
    public string? Id { get; init; }

    /// <summary>Null on a hub. A site lists each revision separately, with its model id as the commit.</summary>
    public ListedModel? Site { get; init; }

    internal bool IsOnSite => Site is not null;

    internal bool IsServed => Commit.Length > 0;

    /// <summary>NAME[@REVISION] as another model requires it; null for a row of the rule's own listing.</summary>
    public string? Reference { get; init; }

    internal string Key => Reference is not null ? DependencyWalk.GetKey(Reference) : IsOnSite ? Commit : Name;

    internal bool HasId => !string.IsNullOrEmpty(Id);

    internal bool IsRecent(long nowMs) => CreatedMs > nowMs - RecentMs;

    /// <summary>Returns what makes an entry with the same files answer for this head, seen at a Unix time.</summary>
    internal ModelAliases GetAliases(CatalogueEntry entry, long seenMs) => ModelAliases.Create(
        [new GitRef(GitRef.Main, IsTag: false, seenMs)], [],
        commits: (entry.Model, entry.Revision) == (Name, Commit) ? [] : [new(Name, Commit, IsOffMain: false)]);
}

/// <summary>A model on a site: its unambiguous name, its size, and its place in the download order from 0.</summary>
public sealed record ListedModel(string Label, long Bytes, int Rank)
{
    /// <summary>The last rank, for a model that the other network has lost and so probably cannot supply.</summary>
    internal const int LostRank = 6;
}
