using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A branch, tag or other Git reference that pointed at a revision.</summary>
/// <param name="Name">The short name, such as main, v1.0 or refs/pr/4.</param>
/// <param name="IsTag">Whether it is known to be a tag.</param>
/// <param name="SeenMs">When it was seen at this revision (Unix milliseconds). The latest sighting wins.</param>
public sealed record GitRef(string Name, bool IsTag, long SeenMs)
{
    /// <summary>The name of the default branch.</summary>
    public const string Main = "main";

    /// <summary>For main: whether its commit was requested as another revision, and so gets no history.</summary>
    public bool IsIncidental { get; init; }

    /// <summary>Returns the short name of a reference: without refs/heads/ or refs/tags/, and main for HEAD.</summary>
    public static string Shorten(string name) => name.Split('/', 3) switch
    {
        ["HEAD"] => Main,
        ["refs", "heads" or "tags", var rest] => rest,
        _ => name,
    };
}

/// <summary>A commit of the repository ORG/MODEL whose files are catalogued under another name or revision.</summary>
public sealed record CommitAlias(string Model, string Commit, bool IsOffMain);

/// <summary>
/// Alternative names for a catalogued model: Git branches and tags, and other model names. Immutable, and small enough
/// to be stored in the model's catalogue entry.
/// </summary>
/// <param name="Refs">The branches and tags of the model's revision. The first was used to add the model.</param>
/// <param name="Names">Other names of the model, such as the one it had before it was renamed.</param>
public sealed record ModelAliases(ImmutableArray<GitRef> Refs, ImmutableArray<string> Names)
{
    private const int MaxRefs = 16, MaxRefCharacters = 512, MaxNames = 4, MaxNameCharacters = 256;
    private const int MaxCommits = 32, MaxTorrents = 8;

    /// <summary>The value for an entry without aliases.</summary>
    public static ModelAliases None { get; } = new([], []);

    /// <summary>Whether main was seen at another commit. See <see cref="CommitEntryRanking.IsOffMain"/>.</summary>
    public bool IsOffMain { get; init; }

    /// <summary>Commits with identical files, the latest first.</summary>
    public ImmutableArray<CommitAlias> Commits { get => field.IsDefault ? [] : field; init; } = [];

    /// <summary>The info-hashes, in lower-case hex, of third-party torrents that the files came from.</summary>
    public ImmutableArray<string> Torrents { get => field.IsDefault ? [] : field; init; } = [];

    /// <summary>
    /// Creates aliases from untrusted lists, which must be in descending order of importance. Drops invalid names,
    /// duplicates and whatever exceeds the size limits. The first Git reference and "main" are dropped last.
    /// </summary>
    public static ModelAliases Create(
        IEnumerable<GitRef> refs, IEnumerable<string> names, bool isOffMain = false,
        IEnumerable<CommitAlias>? commits = null, IEnumerable<string>? torrents = null)
    {
        var validRefs = refs.Where(one => ModelName.ValidateRevision(one.Name) is null && !ModelName.IsCommit(one.Name))
            .GroupBy(one => one.Name, StringComparer.Ordinal).Select(same => same.MaxBy(one => one.SeenMs)!)
            .Index().OrderBy(one => one.Index > 0 && one.Item.Name != GitRef.Main).Select(one => one.Item);
        // Early models have no organisation.
        var validNames = names.Where(name => ModelName.Parse(name.Contains('/') ? name : $"x/{name}", out _) != null)
            .Distinct(StringComparer.OrdinalIgnoreCase);
        var aliases = new ModelAliases(
            Limit(validRefs.Take(MaxRefs), one => one.Name, MaxRefCharacters),
            Limit(validNames.Take(MaxNames), name => name, MaxNameCharacters))
        {
            IsOffMain = isOffMain,
            Commits = [.. (commits ?? [])
                .Where(one => ModelName.IsCommit(one.Commit) && ModelName.Parse(one.Model, out _) is not null)
                .DistinctBy(one => (one.Model, one.Commit)).Take(MaxCommits)],
            Torrents = [.. (torrents ?? []).Where(hex => hex.Length is 40 or 64 && hex.All(char.IsAsciiHexDigitLower))
                .Distinct().Take(MaxTorrents)],
        };
        return aliases is { Refs: [], Names: [], IsOffMain: false, Commits: [], Torrents: [] } ? None : aliases;
    }

    /// <summary>Returns the reference with this short name, or null.</summary>
    public GitRef? FindRef(string name) => Refs.FirstOrDefault(one => one.Name == name);

    /// <summary>Whether this is one of <see cref="Names"/>, in any letter case.</summary>
    public bool HasName(string name) => Names.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Adds newer aliases, which displace older ones if there are too many. The first Git reference stays first,
    /// because it is the branch or tag that nodes check for upstream changes.
    /// </summary>
    public ModelAliases Add(ModelAliases newer) => Create(
        Refs.Take(1).Concat(newer.Refs).Concat(Refs), newer.Names.Concat(Names), IsOffMain || newer.IsOffMain,
        newer.Commits.Concat(Commits), Torrents.Concat(newer.Torrents));

    /// <summary>
    /// Removes the alternative model names that do not start with <paramref name="scope"/>, the name prefix under which
    /// the signer is allowed to add models.
    /// </summary>
    public ModelAliases LimitToScope(string scope) =>
        Create(
            Refs, Names.Where(name => name.StartsWith(scope, StringComparison.Ordinal)), IsOffMain,
            Commits.Where(one => one.Model.StartsWith(scope, StringComparison.Ordinal)), Torrents);

    /// <summary>Returns a copy that does not answer for main.</summary>
    public ModelAliases WithoutMain() =>
        Create(Refs.Where(one => one.Name != GitRef.Main), Names, isOffMain: true, Commits, Torrents);

    /// <summary>Returns a copy in which each Git reference's last-seen time is set by the given function.</summary>
    public ModelAliases WithTimes(Func<GitRef, long> getSeenMs) =>
        Create(Refs.Select(one => one with { SeenMs = getSeenMs(one) }), Names, IsOffMain, Commits, Torrents);

    private static ImmutableArray<T> Limit<T>(IEnumerable<T> items, Func<T, string> getName, int maxCharacters)
    {
        var total = 0;
        return [.. items.TakeWhile(item => (total += getName(item).Length) <= maxCharacters)];
    }
}
