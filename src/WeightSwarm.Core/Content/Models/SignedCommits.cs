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

/// <summary>
/// The statements about one model's commits that count, and the list that follows from them.
/// <para>Example: curators A and B both list a commit. After A withdraws it, it is still
/// <see cref="CommitState.Listed"/>. After B does too, it is <see cref="CommitState.WithdrawnByCurators"/>: no longer
/// in the catalogue, but its files stay. Once it is <see cref="CommitState.WithdrawnByFounder"/>, they may be deleted,
/// and no curator can list it again.</para>
/// </summary>
internal sealed record SignedCommits(NodeId Founder, ImmutableArray<SignedCommit> Statements)
{
    // Leaves the founder a higher round for every statement of a curator.
    private const uint MaxCuratorRound = 1 << 20;

    private enum CommitState
    {
        /// <summary>The founder lists the commit, or has not decided and some curator lists it.</summary>
        Listed,
        /// <summary>The founder has withdrawn the commit, which overrides every curator.</summary>
        WithdrawnByFounder,
        /// <summary>Someone chose to add the commit, and only curators have withdrawn it.</summary>
        WithdrawnByCurators,
        /// <summary>The commit was attached only as history, and curators have withdrawn it.</summary>
        WithdrawnHistory,
    }

    /// <summary>Gathers the statements of commit records and entries, within each curator's scope.</summary>
    public static SignedCommits Gather(
        IReadOnlyCollection<AuthoredCatalogueEntry> entries, IEnumerable<SignedCommit> recorded, NodeId founder,
        CuratorStorageBudgetChecker curation, Charter? charter)
    {
        var inEntries = entries.Where(IsInForce).SelectMany(ListStatements);
        return new(founder, [.. recorded.Concat(inEntries).Where(IsPermitted)]);

        bool IsInForce(AuthoredCatalogueEntry authored)
        {
            if (authored.Author == founder) return true;
            return authored.Entry.Active && curation.IsWithinBudget(authored);
        }

        static IEnumerable<SignedCommit> ListStatements(AuthoredCatalogueEntry authored) =>
            authored.Entry.Commits.All.Select(commit => new SignedCommit(authored.Author, commit, SignedMs: null));

        bool IsPermitted(SignedCommit statement)
        {
            if (statement.Author == founder) return true;
            if (charter?.FindCurator(statement.Author) is not { } curator) return false;
            if (!statement.Commit.Model.StartsWith(curator.Scope, StringComparison.Ordinal)) return false;
            if (statement.Commit.Round > MaxCuratorRound) return false;
            // A curator needs an entry of its own, which shows that the model is in its scope.
            return entries.Any(authored => authored.Author == statement.Author);
        }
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
        var curators = Statements.Select(one => one.Author).Distinct().Where(author => author != Founder);
        var ofCurators = curators.SelectMany(curator => ListBy(curator).All).ToList();
        var listed = CommitList.Create(ofCurators.Where(commit => !commit.IsWithdrawn));
        var withdrawn = CommitList.Create(ofCurators.Where(commit => commit.IsWithdrawn));
        return ListBy(Founder).Overrule(listed.Overrule(withdrawn));
    }

    /// <summary>
    /// Returns the withdrawn commits whose files an owner may have deleted automatically: those that the founder has
    /// withdrawn, and history. A stolen curator key can therefore destroy no commit that anyone chose to add.
    /// </summary>
    public CommitList ListDeletable()
    {
        var ofFounder = ListBy(Founder);
        var chosen = Statements.Where(one => !one.Commit.IsHistory).ToLookup(one => one.Commit.Key);
        return CommitList.Create(Decide().All.Where(
            commit => GetState(commit) is CommitState.WithdrawnByFounder or CommitState.WithdrawnHistory));

        CommitState GetState(CommitAttachment commit)
        {
            if (!commit.IsWithdrawn) return CommitState.Listed;
            if (ofFounder.Find(commit) is { IsWithdrawn: true }) return CommitState.WithdrawnByFounder;
            return chosen.Contains(commit.Key) ? CommitState.WithdrawnByCurators : CommitState.WithdrawnHistory;
        }
    }
}
