using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.History;

/// <summary>
/// Goes through the commits before one head. Of those that are catalogued, it only fetches what this node has lost.
/// </summary>
internal sealed partial class HistoryWalker(
    HubClientFactory clients, CommitFetcher git, HistoryAttacher attacher, ModelAliasRecorder aliases,
    CatalogueService catalogue, ModelContentProvider contents, ContentAddressedStore store, SwarmHandle swarm,
    Clock clock, ILogger<HistoryWalker> log)
{
    /// <summary>
    /// Attaches what it can, and returns false if some commits are worth a retry. <paramref name="examined"/> is an
    /// earlier head whose history has been read, or null.
    /// </summary>
    /// <exception cref="CommandException">The repository is unavailable, or the model was withdrawn.</exception>
    public async Task<bool> WalkAsync(
        ModelCommit head, HubConnection access, string? examined, CancellationToken cancellation)
    {
        if (IsRootCommit(head)) return true;
        await catalogue.CheckUnattendedAsync(head.Entry, cancellation);
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        // Nothing can be attached now, but a holder may return.
        if (snapshot.View?.Find(head.ModelId) is not { } model
            || !CommitAttacher.HasWeights(snapshot, model, isLocal: false)
            || (await contents.GetAsync(head, cancellation)).Content is not { } content) return false;

        using var client = clients.Create(
            new(access.Server, head.Repository, ""), access, (wait, ended) => Task.Delay(wait, clock.Time, ended),
            AddTrigger.History);
        using var history = new HubHistory(head, access, client, git);
        var main = await history.DescribeMainAsync(cancellation);
        if (RepositoryIdentity.IsOther(snapshot.View.Models, head.Model, main, swarm.Timings.ClockSkewMs)) return true;

        var candidates = await history.ListAsync(examined, cancellation);
        if (candidates.Count == 0) return true;
        var selection = await FindSelectionAsync(history, content.CommitManifest, cancellation);
        var isComplete = true;
        foreach (var candidate in candidates)
        {
            await catalogue.CheckUnattendedAsync(head.Entry, cancellation);
            try
            {
                if (await ExamineAsync(history, candidate, main.Commit, selection, cancellation) is { } reason)
                    LogLeftOut(head.Model, candidate.Revision, reason);
            }
            catch (CommandException e) when (e is not TransferPausedException)
            {
                // This ends the walk if the whole repository has gone. One broken commit must not.
                await history.DescribeMainAsync(cancellation);
                LogLeftOut(head.Model, candidate.Revision, e.Message);
                if (e.ExitCode is not (ExitCode.NotFound or ExitCode.Usage)) isComplete = false;
            }
        }
        return isComplete;
    }

    /// <summary>Attaches a commit, or updates a known one. Returns null, or the reason why it is left out.</summary>
    private async Task<string?> ExamineAsync(
        HubHistory history, HistoryCandidate candidate, string hubMain, HashSet<string>? selection,
        CancellationToken cancellation)
    {
        var head = history.Head;
        var entries = (await swarm.ListEntriesAsync(cancellation)).ToList();
        var commits = entries.ListCommitsOf(head.Model);
        var seenMs = MainHistory.GetNextSeenMs(commits, clock.Now.UnixMs);
        var tags = ModelAliases.Create(candidate.Tags, []).WithTimes(_ => seenMs);
        if (FindKnown(candidate.Id) is { } listed) return await UpdateAsync(listed);
        if (commits.Count(commit => commit.IsHistory) >= HistoryRule.GetMaxKept(entries.Count))
            return "enough history is kept";

        var model = await history.ReadAsync(candidate.Revision, cancellation);
        if (FindKnown(model.Commit) is { } tagged) return await UpdateAsync(tagged);
        if (model.Commit == hubMain) return "it is a new release";
        var withdrawn = commits.ListEntries().SelectMany(entry => entry.ListWithdrawnCommits());
        if (withdrawn.Any(commit => commit.Id == model.Commit)) return "it was withdrawn";
        model = model with { Aliases = tags.WithoutMain() };
        return await attacher.TryAttachAsync(history, model, selection, cancellation);

        ModelCommit? FindKnown(string id) => commits.FirstOrDefault(
            commit => commit.Revision == id || (commit.Id == id && commit.ModelId == head.ModelId));

        async Task<string?> UpdateAsync(ModelCommit known)
        {
            // An entry without any reference stands for main, which a tag would change.
            if (!tags.Refs.IsEmpty && known.Aliases is { IsOffMain: true } or { Refs.IsEmpty: false })
                await aliases.RecordAsync(known, tags, isRequested: false, cancellation);
            return LacksContent(known) ? await attacher.TryRepairAsync(history, known, selection, cancellation) : null;
        }
    }

    private bool LacksContent(ModelCommit commit) => commit.Attachment is { } attached
        && store.Attachments.List(commit.Entry, attached).Any(content => store.GetSize(content.Hash) is null);

    /// <summary>Returns the head's paths if it lacks some of its commit's files, which then stay unpublished.</summary>
    private static async Task<HashSet<string>?> FindSelectionAsync(
        HubHistory history, Manifest head, CancellationToken cancellation)
    {
        if (history.Head.Completeness == ModelFileSetCompleteness.Commit) return null;
        var paths = head.Files.Select(file => file.Path).ToHashSet();
        var listed = await history.ReadAsync(history.Head.Id, cancellation);
        return listed.Files.All(file => paths.Contains(file.Path)) ? null : paths;
    }

    private bool IsRootCommit(ModelCommit head) =>
        head.ProofHash is { } hash && store.Read(hash).Bytes is { } bytes && GitCommitProof.Parse(bytes) is { } proof
        && GitCommit.Parse(proof.Commit.Span) is { Parents: 0 };

    [LoggerMessage(2340, LogLevel.Information, "The earlier commit {Model}@{Revision} is left out: {Reason}")]
    private partial void LogLeftOut(string model, string revision, string reason);
}
