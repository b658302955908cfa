using System.Text.Json.Serialization;
using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Import.Follow;

/// <summary>A rule, and what it has learnt about each repository. The JSON names are a stored format.</summary>
/// <param name="Rule">The owner's choices.</param>
/// <param name="Network">The id of the network in which the owner agreed to publish.</param>
/// <param name="Repositories">Every repository that was ever listed, by key.</param>
public sealed record FollowState(
    FollowRule Rule, string Network, ImmutableDictionary<string, FollowedRepository> Repositories)
{
    private const int CurrentVersion = 1;

    /// <summary>The version of the rules by which the verdicts were reached; 0 if none was stored.</summary>
    public int Version { get; init; }

    /// <summary>The network's <see cref="FollowContext.Lineage"/>, by which its successor is recognised.</summary>
    public string? Lineage { get; init; }

    /// <summary>The last successful check in Unix milliseconds; 0 before the first.</summary>
    public long CheckedMs { get; init; }

    internal bool WasChecked => CheckedMs > 0;

    /// <summary>Since when the source has listed no available repository, in Unix milliseconds; else 0.</summary>
    public long EmptySinceMs { get; init; }

    internal bool IsSourceEmpty => EmptySinceMs > 0;

    /// <summary>The organisation's name now, if it has been renamed; else null.</summary>
    public string? MovedTo { get; init; }

    /// <summary>
    /// The time between a backup and its restore. What was catalogued then is charged to the rule's budget, because the
    /// record of its downloads is lost.
    /// </summary>
    public UnrecordedPeriod? Unrecorded { get; init; }

    /// <summary>
    /// Since when the rule shares its budget and work with the other curators, in Unix milliseconds. This is its first
    /// check in this network; 0 until then.
    /// </summary>
    public long SharedSinceMs { get; init; }

    /// <summary>The rule, with the name that its organisation has now.</summary>
    [JsonIgnore]
    internal FollowRule ListedRule => MovedTo is null ? Rule : Rule.WithOrganisation(MovedTo);

    /// <summary>The repositories that the rule's source has listed.</summary>
    internal IEnumerable<FollowedRepository> ListOwn() => Repositories.Values.Where(one => !one.IsDependency);

    /// <summary>Whether a model was catalogued after <see cref="SharedSinceMs"/>.</summary>
    internal bool IsShared(ModelView model) => SharedSinceMs > 0 && model.AddedMs >= SharedSinceMs;

    /// <summary>
    /// Continues the rule in a network. The founder of a successor has signed all earlier entries, so they no longer
    /// show who follows the lab.
    /// </summary>
    internal FollowState MoveTo(string network) =>
        network == Network ? this : this with { Network = network, SharedSinceMs = 0 };

    internal FollowState Change(Func<FollowedRepository, FollowedRepository> change) => this with
    {
        Repositories =
            Repositories.SetItems(Repositories.Select(one => KeyValuePair.Create(one.Key, change(one.Value)))),
    };

    /// <summary>Creates the state of a rule that has not been checked yet.</summary>
    internal static FollowState Create(FollowRule rule, string network) =>
        new(rule, network, []) { Version = CurrentVersion };

    /// <summary>Has the commits inspected again that an older version judged by its own rules.</summary>
    internal FollowState Upgrade() => Version >= CurrentVersion ? this : Change(
        one => one is { Listed.IsOnSite: false, IsGone: false, Verdict.Code: not FollowCode.Cancelled }
            ? one with { Verdict = null } : one) with
    {
        Version = CurrentVersion,
    };

    /// <summary>Takes over the results of a preview for the commits that have not been inspected here.</summary>
    internal FollowState WithInspections(FollowState preview) => Change(own => own.Verdict is null
        && preview.Repositories.GetValueOrDefault(own.Key) is { Verdict.Code: FollowCode.Ready } other
        && (other.Listed.Commit, other.Revisions) == (own.Listed.Commit, own.Revisions)
            ? own with { Bytes = other.Bytes, Head = other.Head, Verdict = other.Verdict, Requires = other.Requires }
            : own);

    /// <summary>Merges a complete listing that was read at a time in Unix milliseconds.</summary>
    internal FollowState WithListing(IReadOnlyList<ListedRepository> listing, long nowMs)
    {
        var isEmpty = listing.All(listed => !listed.IsServed);
        return this with
        {
            CheckedMs = nowMs,
            SharedSinceMs = SharedSinceMs > 0 ? SharedSinceMs : nowMs,
            EmptySinceMs = !isEmpty ? 0 : IsSourceEmpty ? EmptySinceMs : nowMs,
            Repositories = new ListingMerger(this, listing, nowMs).Merge(),
        };
    }
}

/// <summary>A period in Unix milliseconds.</summary>
public sealed record UnrecordedPeriod(long FromMs, long UntilMs);
