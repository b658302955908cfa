using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>A download job at one moment. The wait reason may be empty.</summary>
public sealed record FollowJob(StoredDownloadJob Stored, string WaitReason)
{
    internal bool IsFinished => Stored.IsFinished;

    /// <summary>Whether its seeder left. Its files stay, so it still uses space and budget.</summary>
    internal bool IsStalled => Stored.Code == ErrorCode.SeederLeft;

    /// <summary>The commit or model id being downloaded, as in <see cref="ListedRepository.Commit"/>.</summary>
    internal string Commit => Stored.FollowCommit;
}

/// <summary>The state of the catalogue and of this node at one moment, from which every rule is planned.</summary>
public sealed class FollowContext(
    long nowMs, IReadOnlyList<ModelView> models, IReadOnlyList<CatalogueEntry> withdrawn, IEnumerable<FollowJob> jobs)
{
    private readonly HashSet<string> _withdrawn = new(
        withdrawn.SelectMany(entry => ListNames(entry).Append(entry.Model)
            .Concat(entry.ListCommits().Select(commit => commit.Revision))),
        StringComparer.OrdinalIgnoreCase);

    private readonly ILookup<string, long> _addedMs = models
        .SelectMany(model => model.Entry.Attachments.Where(commit => !commit.IsHistory)
            .Select(commit => (Key: commit.Revision, commit.AddedMs))
            .Concat([(Key: model.Entry.Revision, model.AddedMs), (Key: $"{model.Entry.ModelId}", model.AddedMs)]))
        .ToLookup(one => one.Key, one => one.AddedMs);

    /// <summary>Unix milliseconds.</summary>
    internal long NowMs => nowMs;

    internal TimingProfile Timings { get; init; } = TimingProfile.Real;

    /// <summary>The interval between a rule's checks, of which its other timers are multiples.</summary>
    internal long CheckMs => Timings.FollowMs;

    /// <summary>The network's id; empty until its rules are known.</summary>
    internal string Network { get; init; } = "";

    internal NodeId Self { get; init; }

    /// <summary>The node that signs with the founder's key; null if unknown.</summary>
    internal NodeId? FounderNode { get; init; }

    /// <summary>The online nodes that may catalogue models, including this one.</summary>
    internal IReadOnlyList<FollowCurator> Curators { get; init; } = [];

    /// <summary>The prefix of the names that this node may catalogue; null unless it is a founder or curator.</summary>
    internal string? Scope { get; init; }

    /// <summary>The rest of the curator's budget once the running downloads have been added.</summary>
    internal long CuratorBytes { get; init; } = long.MaxValue;

    /// <summary>The part of the curator's budget that older models leave for new publications.</summary>
    internal long CuratorReservedBytes { get; init; }

    internal long LargestDownloadBytes { get; init; } = long.MaxValue;

    /// <summary>The size of the largest model for which the network's nodes have room together. Costly.</summary>
    internal Lazy<long> NetworkFreeBytes { get; init; } = new(value: 0);

    internal ModelDeclineRuleSet Declines { get; init; } = ModelDeclineRuleSet.None;

    /// <summary>Whether some node can supply each slice of a catalogued model now.</summary>
    internal Func<Hash256, bool> HasSources { get; init; } = _ => true;

    /// <summary>The ids of the catalogued models that a site may repair.</summary>
    internal HashSet<string> Lost { get; init; } = [];

    /// <summary>The catalogued revisions, under their id and each name of their repository.</summary>
    internal ILookup<string, ModelView> Models { get; } = models
        .SelectMany(model => ListNames(model.Entry), (model, name) => (model, name))
        .ToLookup(one => one.name, one => one.model, StringComparer.OrdinalIgnoreCase);

    internal DependencyCatalogue Catalogue { get; } = new(models);

    internal ILookup<string, FollowJob> Jobs { get; } = jobs.ToLookup(job => job.Stored.FollowKey);

    /// <summary>
    /// The oldest model and the millisecond in which it was added; null for an empty catalogue. Only a successor
    /// network shares both, because it copies the dates.
    /// </summary>
    internal string? Lineage { get; } = models.MinBy(model => model.AddedMs) is { } oldest
        ? FormattableString.Invariant($"{oldest.Entry.ModelId} {oldest.AddedMs}") : null;

    /// <summary>Whether any revision was withdrawn, or this commit under another name.</summary>
    internal bool IsWithdrawn(FollowedRepository repository) =>
        _withdrawn.Contains(repository.Listed.Name) || _withdrawn.Contains(repository.Listed.Commit);

    /// <summary>Whether the repository's head was withdrawn alone, which does not keep later commits out.</summary>
    internal bool IsHeadWithdrawn(FollowedRepository repository) => GetRevisions(repository)
        .SelectMany(model => model.Entry.ListWithdrawnCommits()).Any(one => one.Revision == repository.Listed.Commit);

    /// <summary>Returns the catalogued revisions under any of a repository's names.</summary>
    internal IReadOnlyList<ModelView> GetRevisions(FollowedRepository repository) =>
        [.. repository.Keys.SelectMany(key => Models[key]).DistinctBy(model => model.Entry.ModelId)];

    internal IEnumerable<FollowJob> GetJobs(FollowedRepository repository) =>
        repository.Keys.SelectMany(key => Jobs[key]);

    /// <summary>Returns when a revision or model id was catalogued, in Unix milliseconds; null if it is not.</summary>
    internal long? GetAddedMs(string commit) => _addedMs.Contains(commit) ? _addedMs[commit].Min() : null;

    /// <summary>Returns the node that catalogued a model, or the founder's key if its node is unknown.</summary>
    internal NodeId GetSigner(ModelView model) => model.IsFounderEntry ? FounderNode ?? model.Author : model.Author;

    /// <summary>Whether another curator has catalogued all of a job's commit, and some node can supply it.</summary>
    internal bool IsAddedByOther(HubDownloadJob job) => Models[job.Model].Any(model =>
        model.Entry.Revision == job.Revision && model.Entry.Completeness == ModelFileSetCompleteness.Commit
        && GetSigner(model) != Self && HasSources(model.Entry.ModelId));

    /// <summary>Whether a job's revision is catalogued and, if it comes from a site, can be restored.</summary>
    internal bool IsPreserved(StoredDownloadJob job) => Models[job.FollowKey]
        .Where(model => model.Entry.Revision == job.Revision)
        .Any(model => job is not CataloguedTorrentJob || HasSources(model.Entry.ModelId));

    private static IEnumerable<string> ListNames(CatalogueEntry entry) =>
        entry.Aliases.Commits.Select(alias => alias.Model).Union(entry.Aliases.Names.Add(entry.Repository))
            .Union(entry.Attachments.Select(commit => commit.Model)).Append($"{entry.ModelId}");
}
