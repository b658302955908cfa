using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// Keeps the attached commits of every model of which this node stores a part, and reports those that it cannot get.
/// It also keeps small ones of other models, whose holders may run a version that does not. History comes last, takes
/// nothing from the budget of the other commits, and is never reported.
/// </summary>
internal sealed class AttachmentKeeper(
    AttachmentFetcher fetcher, ModelContentProvider contents, CommitReporter reporter, NodeStore store,
    SwarmHandle swarm, WorkPauseGate gate, IVolumeInspector volumes, Clock clock)
    : PeriodicLoop(clock), IDiagnosticSource
{
    private const long SpareBytesPerModel = 1 << 20, SpareBytes = 64 << 20;

    // A curator's budget does not cover attachments, so they get 1 GiB and a hundredth of the stored models' size.
    private const long BaseBytes = 1L << 30, ModelBytesPerByte = 100;
    private const int ReportedFailures = 5, SpareFailures = 3, MaxReported = 10;
    private const string BudgetUsedText =
        "this node keeps at most 1 GiB of commits plus 1% of its models' size, so it needs a larger donation";

    private readonly ConcurrentDictionary<Hash256, Failure> _failures = new();
    private object? _seenEntries, _seenModels;
    private long _nextPassMs;

    /// <summary>The failed attempts to complete a model. <c>DueMs</c> is monotonic.</summary>
    private sealed record Failure(LocalCommits Before, bool IsHeld, int Count, long DueMs, string Error);

    protected override long IntervalMs => swarm.PollTimings.CommitPollMs;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return [];
        var alerts = new AlertEvaluator(reach);
        return _failures.Where(failure => failure.Value is { IsHeld: true, Count: >= ReportedFailures })
            .OrderBy(failure => failure.Key)
            .Select(failure => Describe(reach.View.Find(failure.Key), failure.Value.Error, alerts))
            .OfType<Diagnostic>().Take(MaxReported);
    }

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (gate.IsPaused) return;
        var (local, models) = (store.Entries.Snapshot, reporter.Models);
        var isUnchanged = ReferenceEquals(local, _seenEntries) && ReferenceEquals(models, _seenModels);
        if (isUnchanged && Clock.Now.MonotonicMs < _nextPassMs) return;
        if (await swarm.GetSnapshotAsync(stopping) is not { View: not null } snapshot) return;
        (_seenEntries, _seenModels, _nextPassMs) = (local, models, long.MaxValue);
        var wanted = models.Values.Where(one => IsWanted(snapshot, one.Model)).ToList();
        var lacking = wanted.Where(one => one.Stored.LacksAny).Select(one => one.Model.Entry.ModelId);
        foreach (var done in _failures.Keys.Except(lacking)) _failures.TryRemove(done, out _);
        if (!lacking.Any()) return;

        var byHeld = wanted.ToLookup(one => local.ContainsKey(one.Model.Entry.ModelId));
        var heldBytes = BaseBytes + local.Values.Sum(entry => entry.Bytes / ModelBytesPerByte);
        await KeepAllAsync(snapshot, [.. byHeld[true]], isHeld: true, heldBytes, stopping);
        await KeepAllAsync(snapshot, [.. byHeld[false]], isHeld: false, SpareBytes, stopping);
        if (gate.IsPaused) _seenModels = null;
    }

    private async Task KeepAllAsync(
        SwarmSnapshot snapshot, List<LocalCommits> models, bool isHeld, long budgetBytes, CancellationToken stopping)
    {
        var bytesLeft = budgetBytes - models.Sum(one => one.Stored.Bytes - one.Stored.HistoryBytes);
        List<LocalCommits> attempted = [];
        foreach (var one in models.Where(one => one.Stored.LacksAny).OrderByDescending(LacksMain))
        {
            var isSpareBudgetUsed = !isHeld && bytesLeft <= 0;
            if (gate.IsPaused || isSpareBudgetUsed) return;
            var entry = one.Model.Entry;
            var last = _failures.GetValueOrDefault(entry.ModelId);
            if (last?.IsHeld != isHeld) last = null;
            if (last is null || last.DueMs <= Clock.Now.MonotonicMs || HasChanged(last.Before, one))
            {
                var maxBytes = isHeld ? bytesLeft : Math.Min(bytesLeft, SpareBytesPerModel - one.Stored.Bytes);
                var error = await FetchAsync(snapshot, one.Model, isHistory: false, maxBytes, stopping);
                bytesLeft -= store.Content.Attachments.CountBytes(entry) - one.Stored.Bytes;
                // The next pass removes this record if nothing is missing any more.
                var count = (last?.Count ?? 0) + 1;
                _failures[entry.ModelId] = last = new Failure(one, isHeld, count, GetRetryMs(isHeld, count), error);
                attempted.Add(one);
            }
            _nextPassMs = Math.Min(_nextPassMs, last.DueMs);
        }
        bytesLeft -= models.Sum(one => one.Stored.HistoryBytes);
        if (isHeld) await KeepHistoryAsync(snapshot, attempted, bytesLeft, stopping);
    }

    private async Task KeepHistoryAsync(
        SwarmSnapshot snapshot, List<LocalCommits> models, long bytesLeft, CancellationToken stopping)
    {
        var index = store.Content.Attachments;
        foreach (var model in models.Select(one => one.Model))
        {
            if (!model.Entry.Attachments.Any(commit => commit.IsHistory)) continue;
            // Below its reserve, a donated folder on the same volume would give up weights.
            var diskBytes = volumes.GetVolume(store.Content.Folder) is { } volume
                ? volume.FreeBytes - volume.ReserveBytes : 0;
            // History must leave room for the commits of a new publication.
            var maxBytes = Math.Min(bytesLeft, diskBytes) - CommitAttachment.MaxTotalBytes;
            if (gate.IsPaused || maxBytes <= 0) return;
            var before = index.CountBytes(model.Entry);
            await FetchAsync(snapshot, model, isHistory: true, maxBytes, stopping);
            bytesLeft -= index.CountBytes(model.Entry) - before;
        }
    }

    /// <summary>
    /// Fetches up to <paramref name="maxBytes"/> of a model's history, or of its other commits. Returns why nothing
    /// more can be saved, if so.
    /// </summary>
    private async Task<string> FetchAsync(
        SwarmSnapshot snapshot, ModelView model, bool isHistory, long maxBytes, CancellationToken stopping)
    {
        var (entry, index) = (model.Entry, store.Content.Attachments);
        var online = ModelSourceFinder.GetHolders(snapshot, entry.ModelId);
        var counted = index.ListStored(entry).ToHashSet();
        try
        {
            foreach (var group in model.Commits.Groups)
            {
                List<NodeId> sources = [.. group.Confirmed.Concat(group.Unknown).Intersect(online)];
                foreach (var commit in group.Commits.Reverse().TakeWhile(_ => !gate.IsPaused))
                {
                    if (commit.IsHistory != isHistory) continue;
                    if (index.IsComplete(entry, commit) && index.HasProof(commit)) continue;
                    if (maxBytes <= 0) return BudgetUsedText;
                    // Nodes that could not be dialled for one commit are not dialled for each of the others.
                    if (!await FetchCommitAsync(new(entry, commit), sources, maxBytes, stopping)) sources = [];
                    maxBytes -= CountNewBytes(commit);
                }
            }
            return "";
        }
        catch (Exception e) when (e is CommandException || Disk.IsError(e))
        {
            return e.Message;
        }

        long CountNewBytes(CommitAttachment commit) => index.List(entry, commit)
            .Sum(content => store.Content.GetSize(content.Hash) is { } bytes && counted.Add(content.Hash) ? bytes : 0);
    }

    // No withdrawn commit's files are deleted until the file lists of all the others are known.
    private async Task<bool> FetchCommitAsync(
        ModelCommit commit, List<NodeId> sources, long maxBytes, CancellationToken stopping) =>
        fetcher.IsDeclined(commit) ? (await contents.GetAsync(commit, sources, stopping)).Content is not null
            : await fetcher.FetchAsync(commit.Entry, commit.Attachment!, sources, maxBytes, stopping);

    private long GetRetryMs(bool isHeld, int failures)
    {
        var timings = swarm.Timings;
        var waitMs = !isHeld && failures >= SpareFailures
            ? timings.SpareCommitRetryMs
            : Backoff.Compute(timings.CommitRetryMs, failures - 1, timings.MaxCommitRetryMs);
        return Clock.Now.MonotonicMs + waitMs;
    }

    // Unsharing one revision declines its whole name, but the node still answers for the other revisions that it keeps.
    private static bool IsWanted(SwarmSnapshot snapshot, ModelView model) =>
        snapshot.Declines.FindMatchingRule(model.Entry) is null || model.Holders.Any(
            holder => holder.Node == snapshot.Self && !holder.Verified.Except(holder.Releasing).IsEmpty);

    private static bool LacksMain(LocalCommits one) => one.Model.Commits.Groups
        .Any(group => group.IsMain && !one.Stored.Complete.Contains(group.Newest.ManifestHash));

    /// <summary>Whether commits were added or damaged, or other nodes report different ones.</summary>
    private static bool HasChanged(LocalCommits before, LocalCommits now) => before.Report != now.Report
        || before.Model.Entry.Attachments.Length != now.Model.Entry.Attachments.Length
        || !before.Model.Commits.Reports.Values.SequenceEqual(now.Model.Commits.Reports.Values);

    private Diagnostic? Describe(ModelView? model, string error, AlertEvaluator alerts)
    {
        if (model is null) return null;
        foreach (var group in model.Commits.Groups.Where(group => !group.Newest.IsHistory))
        {
            var state = error.Length > 0 ? AlertState.Due : alerts.CheckMissingCommit(group);
            if (state == AlertState.None || store.Content.Attachments.IsComplete(model.Entry, group.Newest)) continue;
            var (name, commit) = (model.Entry.Model, new ModelCommit(model.Entry, group.Newest));
            if (fetcher.IsDeclined(commit)) continue;
            return new Diagnostic(
                DiagnosticKinds.CommitMissing, name,
                $"This node stores {name}, but lacks the small files of its commit {commit.Revision[..12]}",
                error.Length > 0 ? $"They cannot be saved: {error}" : CommitMessages.SuggestFetch(commit))
                .WithState(state);
        }
        return null;
    }
}
