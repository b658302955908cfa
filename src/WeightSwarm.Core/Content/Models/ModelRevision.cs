using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A revision of a model, with every entry that has files of it.</summary>
/// <param name="Model">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Commit">The commit ID that clients see; see <see cref="ModelCommit.Id"/>.</param>
/// <param name="AddedMs">When it was catalogued, in Unix milliseconds; 0 counts as the oldest.</param>
/// <param name="Entries">More than one if different files of the commit were added separately.</param>
public sealed record ModelRevision(string Model, string Commit, long AddedMs, ImmutableArray<ModelCommit> Entries)
{
    /// <summary>Its name in the catalogue, which is not its entries' if it is a <see cref="CommitAlias"/>.</summary>
    public string Name { get; init; } = Model;

    /// <summary>The ORG/NAME that clients use for the repository.</summary>
    public string Id => Entries[0].IsDataset ? DatasetName.GetId(Model) : Model;

    /// <summary>The generated branch name by which clients can select a revision other than main.</summary>
    public string Branch => $"ws/{Commit[..8]}";

    /// <summary>The entry that describes the revision, such as its licence and size.</summary>
    public ModelCommit Best => CommitEntryRanking.SelectBest(Entries)[0];

    /// <summary>The recorded branches, tags and other references that point at this revision, except main.</summary>
    public ImmutableArray<GitRef> Refs { get; init; } = [];

    /// <summary>Whether the revision must not answer a request for main.</summary>
    public bool IsOffMain { get; init; }

    /// <summary>Whether it is only history, which answers to its ID and its tags and to nothing else.</summary>
    public bool IsHistory => IsOffMain && !Entries.IsEmpty && Entries.All(commit => commit.IsHistory);

    /// <summary>The weights that it keeps from earlier commits of main; usually none.</summary>
    public ImmutableArray<EarlierFile> Earlier { get; init; } = [];

    /// <summary>The real commit: <see cref="Commit"/>, unless that is a <see cref="SubstituteCommitId"/>.</summary>
    public string BaseCommit { get; } = Commit;

    /// <summary>Whether main was ever recorded at this revision.</summary>
    internal bool WasMain => LastOnMain is not null;

    /// <summary>Whether it is a folder that was added as the revision "main".</summary>
    internal bool IsCalledMain => Entries[0].Revision == GitRef.Main;

    private (long SeenMs, Hash256 Model)? LastOnMain { get; init; }

    /// <summary>
    /// Groups one model's commits into revisions. Those recorded as main come first, latest first, and those off main
    /// last. Otherwise the newest comes first.
    /// </summary>
    public static ImmutableArray<ModelRevision> List(
        IEnumerable<ModelCommit> commits, Func<ModelCommit, long>? getAddedMs = null)
    {
        var byCommit = commits.ToLookup(CommitEntryRanking.GetKey);
        var sightings = (
            from same in byCommit
            from commit in same
            from one in commit.Aliases.Refs
            select (same.Key, Ref: one, Rank: (one.SeenMs, commit.ModelId))).ToLookup(seen => seen.Ref.Name);
        var onMain = sightings[GitRef.Main].ToLookup(seen => seen.Key, seen => seen.Rank);
        var refs = sightings.Where(same => same.Key != GitRef.Main).Select(same => same.MaxBy(seen => seen.Rank))
            .ToLookup(seen => seen.Key, seen => seen.Ref);
        return Order(byCommit.Select(same =>
            new ModelRevision(same.First().Repository, same.First().Id, same.Max(getAddedMs ?? (_ => 0)), [.. same])
            {
                Name = same.Key.Model,
                IsOffMain = CommitEntryRanking.IsOffMain([.. same]),
                Refs = [.. refs[same.Key]],
                LastOnMain = onMain.Contains(same.Key) ? onMain[same.Key].Max() : null,
            }));
    }

    internal static ImmutableArray<ModelRevision> Order(IEnumerable<ModelRevision> revisions) =>
    [
        .. revisions.OrderByDescending(one => (one.LastOnMain, !one.IsOffMain, one.IsCalledMain, one.AddedMs))
            .ThenBy(one => one.Commit, StringComparer.Ordinal),
    ];

    /// <summary>Whether the commits are different selections of this revision, rather than rival claims.</summary>
    internal bool AreSelections(ImmutableArray<ModelCommit> commits) =>
        commits.All(Entries.Contains) && commits.DistinctBy(one => one.Revision).Count() == commits.Length;

    /// <summary>Whether one of <see cref="Entries"/> is this very commit, not just one with the same files.</summary>
    internal bool Owns(ModelCommit commit) => commit.Model == Name && commit.Id == Commit;
}
