using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Content.Models;

/// <summary>One key's statement about a commit.</summary>
/// <param name="Author">The key.</param>
/// <param name="Commit">The commit, or its withdrawal.</param>
/// <param name="SignedMs">Unix milliseconds; null if it comes from an entry, which may repeat others' commits.</param>
internal sealed record SignedCommit(NodeId Author, CommitAttachment Commit, long? SignedMs)
{
    /// <summary>Whether it has a record of its own. Otherwise it lasts only until its entry is replaced.</summary>
    public bool IsRecord { get; init; }
}

/// <summary>The statements about one model's commits that count, and the list that follows from them.</summary>
internal sealed record SignedCommits(NodeId Founder, ImmutableArray<SignedCommit> Statements)
{
    // Leaves the founder a higher round for every statement of a curator.
    private const uint MaxCuratorRound = 1 << 20;

    /// <summary>Gathers the statements of commit records and entries, within each curator's scope.</summary>
    public static SignedCommits Gather(
        IReadOnlyCollection<AuthoredCatalogueEntry> entries, IEnumerable<SignedCommit> recorded, NodeId founder,
        CuratorStorageBudgetChecker curation, Charter? charter)
    {
        bool IsInForce(AuthoredCatalogueEntry curated) => curated.Entry.Active && curation.IsWithinBudget(curated);
        var inEntries = entries.Where(e => e.Author == founder || IsInForce(e))
            .SelectMany(e => e.Entry.Commits.All, (e, commit) => new SignedCommit(e.Author, commit, SignedMs: null));
        return new(founder, [.. recorded.Concat(inEntries).Where(one => one.Author == founder || IsPermitted(one))]);

        // A curator needs an entry of its own, which shows that the model is in its scope.
        bool IsPermitted(SignedCommit one) => charter?.FindCurator(one.Author) is { } curator
            && one.Commit.Model.StartsWith(curator.Scope, StringComparison.Ordinal)
            && one.Commit.Round <= MaxCuratorRound
            && entries.Any(e => e.Author == one.Author);
    }

    public SignedCommits Add(NodeId author, IEnumerable<CommitAttachment> commits, long signedMs) =>
        new(Founder, Statements.AddRange(commits.Select(commit => new SignedCommit(author, commit, signedMs))));

    /// <summary>Merges one key's statements.</summary>
    public CommitList ListBy(NodeId author) =>
        CommitList.Create(Statements.Where(one => one.Author == author).Select(one => one.Commit));

    /// <summary>
    /// Returns the model's commits. As with entries, the founder's decision overrides all others, and a curator
    /// withdraws only its own listing.
    /// </summary>
    public CommitList Decide()
    {
        if (Statements.IsEmpty) return CommitList.Empty;
        var ofCurators = Statements.Select(one => one.Author).Distinct().Where(author => author != Founder)
            .SelectMany(author => ListBy(author).All).ToLookup(commit => commit.IsWithdrawn);
        var curated = CommitList.Create(ofCurators[false]).Overrule(CommitList.Create(ofCurators[true]));
        return ListBy(Founder).Overrule(curated);
    }

    /// <summary>
    /// Returns the withdrawn commits whose files an owner may have deleted automatically: those that the founder has
    /// withdrawn, and history. A stolen curator key can therefore destroy no commit that anyone chose to add.
    /// </summary>
    public CommitList ListDeletable()
    {
        var ofFounder = ListBy(Founder);
        var added = Statements.Where(one => !one.Commit.IsHistory).ToLookup(one => one.Commit.Key);
        return CommitList.Create(Decide().All.Where(commit => commit.IsWithdrawn)
            .Where(commit => ofFounder.Find(commit) is { IsWithdrawn: true } || !added.Contains(commit.Key)));
    }

    /// <summary>
    /// Returns what the founder signs to keep a curator's commits, and to undo what its key has signed since
    /// <paramref name="sinceMs"/> (Unix milliseconds; 0 if it was not stolen). Dropping those statements would not be
    /// enough, because holders and disks keep every commit that is not withdrawn.
    /// </summary>
    public ImmutableArray<CommitAttachment> DraftTakeover(NodeId curator, long sinceMs)
    {
        var current = Decide();
        var trusted = sinceMs == 0 ? current : new SignedCommits(Founder,
            [.. Statements.GroupBy(one => one.Commit.Key).SelectMany(same => SelectTrusted(same, curator, sinceMs))])
            .Decide();
        return [.. ListBy(curator).All.Select(commit => Draft(current.Find(commit)!))];

        CommitAttachment Draft(CommitAttachment commit)
        {
            if (trusted.Find(commit) is not { } kept) return commit.Withdraw();
            return CommitList.AreEqual(kept, commit) ? commit : kept.Replace(commit);
        }
    }

    /// <summary>Selects the statements about one commit that do not depend on a stolen key.</summary>
    private static IEnumerable<SignedCommit> SelectTrusted(IEnumerable<SignedCommit> all, NodeId stolen, long sinceMs)
    {
        // An entry repeats its author's records without their dates.
        var recorders = all.Where(one => one.IsRecord).Select(one => one.Author).ToList();
        var byStolen = all.Where(one => one.IsRecord || !recorders.Contains(one.Author))
            .ToLookup(one => one.Author == stolen);
        var earlier = byStolen[true].Where(IsEarlier).Select(RemoveLaterRefs).ToList();
        // Another key may merely have amended or copied a commit that the thief added.
        var stolenMs = byStolen[true].Min(one => one.SignedMs) ?? long.MaxValue;
        var hasOtherSource = byStolen[false].Any(one => IsEarlier(one) || one.SignedMs < stolenMs);
        return earlier.Count > 0 || hasOtherSource ? earlier.Concat(byStolen[false]) : [];

        bool IsEarlier(SignedCommit one) => (one.SignedMs ?? one.Commit.AddedMs) < sinceMs;

        SignedCommit RemoveLaterRefs(SignedCommit one)
        {
            var refs = one.Commit.Aliases.Refs.RemoveAll(seen => seen.SeenMs >= sinceMs);
            return one with { Commit = one.Commit with { Aliases = one.Commit.Aliases with { Refs = refs } } };
        }
    }
}
