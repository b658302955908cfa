using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// Keeps the attached commits of every model of which this node stores a part, and reports those that it cannot get.
/// It also keeps small ones of other models, whose holders may run a version that does not.
/// </summary>
internal sealed class AttachmentKeeper(
    AttachmentFetcher fetcher, NodeStore store, SwarmHandle swarm, WorkPauseGate gate, Clock clock)
    : PeriodicLoop(clock), IDiagnosticSource
{
    private const long PollMs = 5000, SpareBytesPerModel = 1 << 20, SpareBytes = 64 << 20;

    // A curator's budget does not cover attachments, so they get 1 GiB and a hundredth of the stored models' size.
    private const long BaseBytes = 1L << 30, ModelBytesPerByte = 100;
    private const int ReportedFailures = 5, SpareFailures = 3, MaxReported = 10;

    private readonly ConcurrentDictionary<Hash256, Attempt> _attempts = new();
    private object? _seenEntries;
    private long _nextPassMs;

    /// <summary>The last attempt for a model. <c>Bytes</c> are stored, and <c>DueMs</c> is monotonic.</summary>
    private sealed record Attempt(CatalogueEntry Entry, bool IsHeld, long Bytes, int Failures, long DueMs)
    {
        public string Error { get; init; } = "";
    }

    protected override long IntervalMs => Math.Min(PollMs, swarm.PollTimings.PlanMs);

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => _attempts.Values
        .Where(attempt => attempt is { IsHeld: true, Failures: >= ReportedFailures })
        .OrderBy(attempt => attempt.Entry.ModelId).Select(Describe).OfType<Diagnostic>().Take(MaxReported);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var local = store.Entries.Snapshot;
        if (ReferenceEquals(local, _seenEntries) && Clock.Now.MonotonicMs < _nextPassMs) return;
        if (await swarm.GetSnapshotAsync(stopping) is not { View: { } view } snapshot) return;
        (_seenEntries, _nextPassMs) = (local, Clock.Now.MonotonicMs + swarm.PollTimings.ReconcileMs);
        var entries = view.Watched.Select(model => model.Entry)
            .Where(entry => !entry.Attachments.IsEmpty && snapshot.Declines.FindMatchingRule(entry) is null).ToList();
        foreach (var gone in _attempts.Keys.Except(entries.Select(entry => entry.ModelId)))
            _attempts.TryRemove(gone, out _);
        if (entries.Count == 0) return;

        var byHeld = entries.ToLookup(entry => local.ContainsKey(entry.ModelId));
        var heldBytes = BaseBytes + local.Values.Sum(entry => entry.Bytes / ModelBytesPerByte);
        await KeepAllAsync(snapshot, byHeld[true], isHeld: true, heldBytes, stopping);
        await KeepAllAsync(snapshot, byHeld[false], isHeld: false, SpareBytes, stopping);
    }

    private async Task KeepAllAsync(
        SwarmSnapshot snapshot, IEnumerable<CatalogueEntry> entries, bool isHeld, long bytesLeft,
        CancellationToken stopping)
    {
        foreach (var entry in entries.TakeWhile(_ => !gate.IsPaused && (isHeld || bytesLeft > 0)))
        {
            var last = _attempts.GetValueOrDefault(entry.ModelId);
            if (last?.IsHeld != isHeld || !ListHashes(last.Entry).SequenceEqual(ListHashes(entry))) last = null;
            if (last is null || last.DueMs <= Clock.Now.MonotonicMs)
            {
                var maxBytes = isHeld ? bytesLeft : Math.Min(bytesLeft, SpareBytesPerModel);
                last = await KeepAsync(snapshot, last ?? new(entry, isHeld, 0, 0, 0), maxBytes, stopping);
                _attempts[entry.ModelId] = last;
            }
            bytesLeft -= last.Bytes;
            _nextPassMs = Math.Min(_nextPassMs, last.DueMs);
        }
    }

    private async Task<Attempt> KeepAsync(
        SwarmSnapshot snapshot, Attempt last, long maxBytes, CancellationToken stopping)
    {
        var (entry, index, timings) = (last.Entry, store.Content.Attachments, swarm.Timings);
        var holders = ModelSourceFinder.GetHolders(snapshot, entry.ModelId);
        var error = "";
        try
        {
            // Opening a damaged file removes it, so that it is fetched again.
            if (last is { Failures: 0, DueMs: > 0 })
                foreach (var hash in index.ListStored(entry)) store.Content.Open(hash)?.Dispose();
            foreach (var commit in entry.Attachments.Reverse().Where(commit => !HasAll(entry, commit)))
                if (!await fetcher.FetchAsync(entry, commit, holders, maxBytes - index.CountBytes(entry), stopping))
                    holders = [];
        }
        catch (Exception e) when (e is CommandException || Disk.IsError(e))
        {
            error = e.Message;
        }

        var failures = index.CountMissing(entry) == 0 ? 0 : last.Failures + 1;
        var waitMs = failures == 0 || !last.IsHeld && failures >= SpareFailures
            ? timings.TrashMs : Backoff.Compute(timings.PlanMs / 4, failures, timings.ReconcileMs);
        return new(entry, last.IsHeld, index.CountBytes(entry), failures, Clock.Now.MonotonicMs + waitMs)
        {
            Error = error,
        };
    }

    private bool HasAll(CatalogueEntry entry, CommitAttachment commit) =>
        store.Content.Attachments.IsComplete(entry, commit)
        && (commit.ProofHash is not { } proof || store.Content.GetSize(proof) is not null);

    private static IEnumerable<(Hash256, Hash256?)> ListHashes(CatalogueEntry entry) =>
        entry.Attachments.Select(commit => (commit.ManifestHash, commit.ProofHash));

    private Diagnostic? Describe(Attempt attempt)
    {
        var entry = attempt.Entry;
        if (entry.Attachments.LastOrDefault(one => !store.Content.Attachments.IsComplete(entry, one)) is not { } commit)
            return null;
        var remedy = "Bring the node that added it online";
        // Adding a selection's commit would download all of its files.
        if (ModelName.IsCommit(commit.Revision))
            remedy += ", or get them from the hub with " +
                $"`weightswarm add {ShellQuoting.Quote($"{entry.Describe(commit).Repository}@{commit.Revision}")}`";
        return new(
            DiagnosticKinds.CommitMissing, entry.Model,
            $"This node stores {entry.Model}, but lacks the small files of its commit {commit.Revision[..12]}",
            attempt.Error.Length > 0 ? $"They cannot be saved: {attempt.Error}" : remedy);
    }
}
