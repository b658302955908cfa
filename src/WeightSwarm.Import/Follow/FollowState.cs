using System.Text.Json.Serialization;

namespace WeightSwarm.Import.Follow;

/// <summary>A rule, and what it has learnt about each repository. The JSON names are a stored format.</summary>
/// <param name="Rule">The owner's choices.</param>
/// <param name="Network">The id of the network in which the owner agreed to publish.</param>
/// <param name="Repositories">Every repository that was ever listed, by key.</param>
public sealed record FollowState(
    FollowRule Rule, string Network, ImmutableDictionary<string, FollowedRepository> Repositories)
{
    /// <summary>The network's <see cref="FollowContext.Lineage"/>, by which its successor is recognised.</summary>
    public string? Lineage { get; init; }

    /// <summary>The last successful check in Unix milliseconds; 0 before the first.</summary>
    public long CheckedMs { get; init; }

    /// <summary>
    /// The time between a backup and its restore. What was catalogued then is charged to the rule's budget, because the
    /// record of its downloads is lost.
    /// </summary>
    public UnrecordedPeriod? Unrecorded { get; init; }

    internal FollowState Change(Func<FollowedRepository, FollowedRepository> change) => this with
    {
        Repositories =
            Repositories.SetItems(Repositories.Select(one => KeyValuePair.Create(one.Key, change(one.Value)))),
    };

    /// <summary>Takes over the results of a preview for the commits that have not been inspected here.</summary>
    internal FollowState WithInspections(FollowState preview) => Change(own => own.Verdict is null
        && preview.Repositories.GetValueOrDefault(own.Key) is { Verdict.Code: FollowCode.Ready } other
        && (other.Listed.Commit, other.Revisions) == (own.Listed.Commit, own.Revisions)
            ? own with { Bytes = other.Bytes, Verdict = other.Verdict } : own);

    /// <summary>
    /// Merges a complete listing. Dates cannot identify a release, because a repository may have been private for
    /// weeks, so anything that was unavailable at the last check is one.
    /// </summary>
    internal FollowState WithListing(IReadOnlyList<ListedRepository> listing, long nowMs)
    {
        var names = listing.Select(listed => listed.Key).ToHashSet();
        var withdrawn = Repositories.Values.Where(known => known.WasWithdrawn)
            .SelectMany(known => new[] { known.Listed.Commit, known.Listed.Id }).Where(id => id is [_, ..]).ToHashSet();
        return this with
        {
            CheckedMs = nowMs,
            Repositories = Change(known => known with { IsGone = !names.Contains(known.Key) }).Repositories
                // A site can list any number of ids over time.
                .RemoveRange(Repositories.Values
                    .Where(one => one is { Listed.Site: not null, IsGone: true, ChargedBytes: 0, WasWithdrawn: false })
                    .Select(one => one.Key))
                .SetItems(listing.Select(listed => KeyValuePair.Create(listed.Key, Merge(listed)))),
        };

        FollowedRepository Merge(ListedRepository listed)
        {
            if (!Repositories.TryGetValue(listed.Key, out var known))
                return new(listed, nowMs, IsNew: CheckedMs > 0)
                {
                    Bytes = listed.Site?.Bytes ?? 0,
                    // It may be a renamed one.
                    WasWithdrawn = withdrawn.Contains(listed.Commit) || withdrawn.Contains(listed.Id),
                };
            var isUngated = known.Listed.IsGated && !listed.IsGated;
            var merged = known with { Listed = listed, IsNew = known.IsNew || isUngated, IsGone = false };
            if (listed.Site is { } site) return merged with { Bytes = site.Bytes };
            return known.Listed.Commit == listed.Commit ? merged : merged with
            {
                SeenMs = nowMs,
                IsNew = merged.IsNew || known.WasCatalogued || known.Verdict?.Code == FollowCode.Incomplete,
                Bytes = 0,
                Failures = 0,
                Verdict = known.Verdict?.Code == FollowCode.Cancelled ? known.Verdict : null,
            };
        }
    }
}

/// <summary>A period in Unix milliseconds.</summary>
public sealed record UnrecordedPeriod(long FromMs, long UntilMs);

/// <summary>
/// A public repository as its server lists it. The licence is an SPDX expression, or empty. Times are Unix
/// milliseconds, or 0 if unknown. The commit is empty if the server does not serve the repository.
/// </summary>
public sealed record ListedRepository(
    string Name, string Commit, string Licence, bool IsGated, uint Likes, long CreatedMs, long ModifiedMs)
{
    /// <summary>The server's own id, which survives a rename; may be null or empty.</summary>
    public string? Id { get; init; }

    /// <summary>Null on a hub. A site lists each revision separately, with its model id as the commit.</summary>
    public ListedModel? Site { get; init; }

    internal string Key => Site is null ? Name : Commit;
}

/// <summary>A model on a site: its unambiguous name, its size, and its place in the download order from 0.</summary>
public sealed record ListedModel(string Label, long Bytes, int Rank)
{
    /// <summary>The last rank, for a model that the other network has lost and so probably cannot supply.</summary>
    internal const int LostRank = 6;
}

/// <summary>A repository's latest commit, and the progress with it.</summary>
/// <param name="Listed">The latest listing.</param>
/// <param name="SeenMs">When this commit was first listed, in Unix milliseconds.</param>
/// <param name="IsNew">Whether it was released after the rule's first check, or has been lost.</param>
public sealed record FollowedRepository(ListedRepository Listed, long SeenMs, bool IsNew)
{
    private const long RecentMs = 3 * 86_400_000;

    /// <summary>The name to show to users.</summary>
    [JsonIgnore]
    public string Name => Listed.Site?.Label ?? Listed.Name;

    internal string Key => Listed.Key;

    /// <summary>Whether the source no longer lists the repository.</summary>
    public bool IsGone { get; init; }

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

    /// <summary>The size of the commit; 0 until it has been inspected.</summary>
    public long Bytes { get; init; }

    /// <summary>Null until the commit has been inspected.</summary>
    public FollowVerdict? Verdict { get; init; }

    /// <summary>The number of failed attempts with this commit.</summary>
    public int Failures { get; init; }

    /// <summary>
    /// Returns the download order, lowest first. A model from the last few days has no likes yet, but is the most
    /// likely to be taken down.
    /// </summary>
    internal (int Age, long BytesPerLike) GetRank(long nowMs) => Listed.Site is { } site ? (site.Rank, Bytes)
        : (IsNew ? 0 : Listed.CreatedMs > nowMs - RecentMs ? 1 : 2, Bytes / (Listed.Likes + 1L));
}

/// <summary>
/// A <see cref="FollowCode"/> by name, so that one from a newer version is kept, and its reason. At the time in Unix
/// milliseconds, the commit is inspected again.
/// </summary>
[method: JsonConstructor]
public sealed record FollowVerdict(
    [property: JsonPropertyName("Code")] string CodeName, string Reason = "", long UntilMs = long.MaxValue)
{
    internal FollowVerdict(FollowCode code, string reason = "", long untilMs = long.MaxValue)
        : this(code.ToName(), reason, untilMs)
    {
    }

    /// <summary>Null if this version does not know the name.</summary>
    internal FollowCode? Code => EnumNames.Parse<FollowCode>(CodeName);
}

/// <summary>Why a repository has its <see cref="FollowStatus"/>. The names are stored, and appear in JSON.</summary>
public enum FollowCode
{
    /// <summary>The commit has not been inspected.</summary>
    Unchecked,
    /// <summary>The commit can be downloaded.</summary>
    Ready,
    /// <summary>A job is downloading it.</summary>
    Downloading,
    /// <summary>The catalogue has its weights.</summary>
    Unchanged,
    /// <summary>The upload has not finished.</summary>
    Incomplete,
    /// <summary>The last attempt failed, and will be retried.</summary>
    Failed,
    /// <summary>The owner cancelled its download.</summary>
    Cancelled,
    /// <summary>The model does not fit in the rule's budget.</summary>
    Budget,
    /// <summary>The model does not fit in the curator's budget.</summary>
    CuratorBudget,
    /// <summary>The model does not fit in the donated space.</summary>
    NoRoom,
    /// <summary>The model was catalogued, but this node has no entry for it now.</summary>
    Missing,
    /// <summary>No seeder could be reached, so it will be retried.</summary>
    NoSeeder,
    /// <summary>The model's files do not match its entry, or this node declines them.</summary>
    Rejected,
    /// <summary>The commit cannot be added, for example because its weights are broken.</summary>
    Unsuitable,
    /// <summary>The source no longer has it.</summary>
    Gone,
    /// <summary>The model was withdrawn from the catalogue.</summary>
    Withdrawn,
    /// <summary>The repository needs an access token.</summary>
    Gated,
    /// <summary>The repository matches one of the rule's exclusions.</summary>
    Excluded,
    /// <summary>The repository is outside the curator's scope.</summary>
    Scope,
    /// <summary>The rule does not accept its licence.</summary>
    Licence,
    /// <summary>The repository has fewer likes than the rule requires.</summary>
    Likes,
    /// <summary>The model is larger than the rule allows.</summary>
    Size,
    /// <summary>One of this node's decline rules matches it.</summary>
    Declined,
}
