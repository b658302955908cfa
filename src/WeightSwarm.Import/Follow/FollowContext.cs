using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads;

namespace WeightSwarm.Import.Follow;

/// <summary>A download job at one moment. The wait reason may be empty.</summary>
public sealed record FollowJob(StoredDownloadJob Stored, string WaitReason)
{
    internal bool IsFinished => Stored.EndedMs > 0;
}

/// <summary>The state of the catalogue and of this node at one moment, from which every rule is planned.</summary>
public sealed class FollowContext(
    long nowMs, IReadOnlyList<ModelView> models, IReadOnlyList<CatalogueEntry> withdrawn, IEnumerable<FollowJob> jobs)
{
    private readonly HashSet<string> _withdrawn = new(
        withdrawn.SelectMany(entry => ListNames(entry).Append(entry.Revision).Append(entry.Model)),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Unix milliseconds.</summary>
    internal long NowMs => nowMs;

    /// <summary>The network's id; empty until its rules are known.</summary>
    internal string Network { get; init; } = "";

    /// <summary>The prefix of the names that this node may catalogue; null unless it is a founder or curator.</summary>
    internal string? Scope { get; init; }

    /// <summary>The rest of the curator's budget once the running downloads have been added.</summary>
    internal long CuratorBytes { get; init; } = long.MaxValue;

    internal long LargestDownloadBytes { get; init; } = long.MaxValue;

    internal ModelDeclineRuleSet Declines { get; init; } = ModelDeclineRuleSet.None;

    /// <summary>Whether some node can supply each slice of a catalogued model now.</summary>
    internal Func<Hash256, bool> HasSources { get; init; } = _ => true;

    /// <summary>The ids of the catalogued models that a site may repair.</summary>
    internal HashSet<string> Lost { get; init; } = [];

    /// <summary>The catalogued revisions, under their id and each name of their repository.</summary>
    internal ILookup<string, ModelView> Models { get; } = models
        .SelectMany(model => ListNames(model.Entry), (model, name) => (model, name))
        .ToLookup(one => one.name, one => one.model, StringComparer.OrdinalIgnoreCase);

    internal ILookup<string, FollowJob> Jobs { get; } = jobs.ToLookup(job => job.Stored.FollowKey);

    /// <summary>
    /// The oldest model and the millisecond in which it was added; null for an empty catalogue. Only a successor
    /// network shares both, because it copies the dates.
    /// </summary>
    internal string? Lineage { get; } = models.MinBy(model => model.AddedMs) is { } oldest
        ? FormattableString.Invariant($"{oldest.Entry.ModelId} {oldest.AddedMs}") : null;

    /// <summary>Whether any revision was withdrawn, or this commit under another name.</summary>
    internal bool IsWithdrawn(ListedRepository listed) =>
        _withdrawn.Contains(listed.Name) || _withdrawn.Contains(listed.Commit);

    /// <summary>Whether a job's revision is catalogued and, if it comes from a site, can be restored.</summary>
    internal bool IsPreserved(StoredDownloadJob job) => Models[job.FollowKey].Any(
        model => model.Entry.Revision == job.Revision
            && (job is not CataloguedTorrentJob || HasSources(model.Entry.ModelId)));

    private static IEnumerable<string> ListNames(CatalogueEntry entry) =>
        entry.Aliases.Commits.Select(alias => alias.Model).Union(entry.Aliases.Names.Add(entry.Repository))
            .Append($"{entry.ModelId}");
}
