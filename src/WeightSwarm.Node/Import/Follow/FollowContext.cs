using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Downloads;

namespace WeightSwarm.Node.Import.Follow;

/// <summary>A download job at one moment. The wait reason may be empty.</summary>
internal sealed record FollowJob(StoredDownloadJob Stored, string WaitReason)
{
    public bool IsFinished => Stored.EndedMs > 0;
}

/// <summary>The state of the catalogue and of this node at one moment, from which every rule is planned.</summary>
internal sealed class FollowContext(
    long nowMs, IReadOnlyList<ModelView> models, IReadOnlyList<CatalogueEntry> withdrawn, IEnumerable<FollowJob> jobs)
{
    private readonly HashSet<string> _withdrawn = new(
        withdrawn.SelectMany(entry => ListNames(entry).Append(entry.Revision)), StringComparer.OrdinalIgnoreCase);

    /// <summary>Unix milliseconds.</summary>
    public long NowMs => nowMs;

    /// <summary>The network's id; empty until its rules are known.</summary>
    public string Network { get; init; } = "";

    /// <summary>The prefix of the names that this node may catalogue; null unless it is a founder or curator.</summary>
    public string? Scope { get; init; }

    /// <summary>The rest of the curator's budget once the running downloads have been added.</summary>
    public long CuratorBytes { get; init; } = long.MaxValue;

    public long LargestDownloadBytes { get; init; } = long.MaxValue;

    public ModelDeclineRuleSet Declines { get; init; } = ModelDeclineRuleSet.None;

    /// <summary>The catalogued revisions, under each name of their repository.</summary>
    public ILookup<string, ModelView> Models { get; } = models
        .SelectMany(model => ListNames(model.Entry), (model, name) => (model, name))
        .ToLookup(one => one.name, one => one.model, StringComparer.OrdinalIgnoreCase);

    public ILookup<string, FollowJob> Jobs { get; } = jobs.ToLookup(job => job.Stored.Model);

    /// <summary>
    /// The oldest model and the millisecond in which it was added; null for an empty catalogue. Only a successor
    /// network shares both, because it copies the dates.
    /// </summary>
    public string? Lineage { get; } = models.MinBy(model => model.AddedMs) is { } oldest
        ? FormattableString.Invariant($"{oldest.Entry.ModelId} {oldest.AddedMs}") : null;

    /// <summary>Whether any revision was withdrawn, or this commit under another name.</summary>
    public bool IsWithdrawn(ListedRepository listed) =>
        _withdrawn.Contains(listed.Name) || _withdrawn.Contains(listed.Commit);

    private static IEnumerable<string> ListNames(CatalogueEntry entry) =>
        entry.Aliases.Commits.Select(alias => alias.Model).Union(entry.Aliases.Names.Add(entry.Repository));
}
