using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.History;

/// <summary>
/// Keeps the history of each head that this node catalogued, one repository at a time. A head that has just been added
/// goes first. Only a hub from which the owner added or followed the model is asked, never its catalogued origin: that
/// may come from a proposal or a mirrored site.
/// </summary>
internal sealed partial class HistoryLoop(
    HistoryRequests requests, HistoryWalker walker, ChosenHubs chosen, HistoryAudit audit,
    CatalogueService catalogue, NetworkMembershipService network, NodeStore store, WorkPauseGate gate,
    SwarmHandle swarm, Clock clock, ILogger<HistoryLoop> log) : PeriodicLoop(clock)
{
    private const long MaxRetryMs = 7 * 86_400_000L;

    // For each hub and round, so that a hub that is down is not asked for every model.
    private const int MaxFailures = 3;

    private readonly Dictionary<(Hash256 Entry, string Model, string Revision), Attempts> _attempts = [];

    /// <summary>The attempts for one head and request. <c>DueMs</c> is monotonic.</summary>
    private sealed record Attempts(HubConnection? Request, int Count, long DueMs);

    protected override long IntervalMs => swarm.PollTimings.FollowMs;

    protected override Task WaitAsync(CancellationToken stopping) =>
        requests.Changed.WaitAsync(base.WaitAsync(stopping));

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        await audit.RunUnlessDoneAsync(stopping);
        if (!requests.IsEnabled || gate.Fetches.IsPaused) return;
        using var unpaused = CancellationTokenSource.CreateLinkedTokenSource(stopping, gate.Fetches.PauseToken);
        try
        {
            await WalkDueAsync(unpaused.Token);
        }
        catch (Exception e) when (IsInterruption(e) && !stopping.IsCancellationRequested)
        {
            // The first round after the pause continues.
        }
    }

    private async Task WalkDueAsync(CancellationToken cancellation)
    {
        if (await swarm.GetSnapshotAsync(cancellation) is not { View: { } view } snapshot) return;
        var isFounder = network.IsFounder;
        var own = view.Models.Where(model => isFounder || IsCurator(snapshot, model.Entry))
            .OrderByDescending(model => model.AddedMs).Select(model => model.Entry);
        var due = HistoryRule.ListHeads(own).Where(head => GetAttempts(head).DueMs <= Clock.Now.MonotonicMs)
            .OrderBy(head => (GetAttempts(head).Count, requests.FindRecent(head) is null)).ToList();
        if (due.Count == 0) return;
        var (hubs, failures) = (chosen.ListByModel(), new Dictionary<string, int>());
        foreach (var head in due.Where(head => snapshot.Declines.FindMatchingRule(head.Entry) is null))
        {
            var (attempts, requested) = (GetAttempts(head), requests.Find(head));
            if (requested is null && (GetExamined(head).Get() == head.Id || HistoryRule.WasExplicit(head)))
            {
                SetAttempts(head, attempts with { DueMs = long.MaxValue });
                continue;
            }
            var access = requested ?? hubs[head.Model].FirstOrDefault();
            if (access is not null) audit.OnHubChosen(access.Hub);
            if (access is not null && failures.GetValueOrDefault(access.Hub) >= MaxFailures) continue;
            if (access is not null && await catalogue.IsAuthorAsync(head, cancellation)
                && !await TryWalkAsync(head, access, cancellation))
                failures[access.Hub] = failures.GetValueOrDefault(access.Hub) + 1;
            var dueMs = Clock.Now.MonotonicMs + Backoff.Compute(IntervalMs / 2, attempts.Count, MaxRetryMs);
            SetAttempts(head, attempts with { Count = attempts.Count + 1, DueMs = dueMs });
            // The next round starts at once, with the new head.
            if (requests.Changed.IsSet || !requests.IsEnabled || swarm.Network != snapshot.Network) return;
        }
    }

    /// <summary>Reads a head's history, and records when that is finished. Returns false if the hub is down.</summary>
    private async Task<bool> TryWalkAsync(
        ModelCommit head, HubConnection access, CancellationToken cancellation)
    {
        try
        {
            var (examined, request) = (GetExamined(head).Get(), requests.FindRecent(head));
            // Adding the same head again examines everything again.
            if (!await walker.WalkAsync(head, access, examined == head.Id ? null : examined, cancellation)) return true;
            GetExamined(head).Save(head.Id);
            if (ReferenceEquals(request, requests.FindRecent(head))) requests.Remove(head.Model, head.Revision);
            LogFinished(head.ShortName);
            return true;
        }
        catch (Exception e) when (!IsInterruption(e))
        {
            // The input is untrusted, and missing history is no reason to stop the daemon.
            LogFailed(head.ShortName, e.Message);
            return e is not CommandException { Code: ErrorCode.HubUnreachable };
        }
    }

    private static bool IsInterruption(Exception e) => e is OperationCanceledException or TransferPausedException;

    private static bool IsCurator(SwarmSnapshot snapshot, CatalogueEntry entry) =>
        snapshot.Charter?.IsCurator(snapshot.Self, entry.Model, snapshot.Now.UnixMs) == true;

    private StoredValue<string?> GetExamined(ModelCommit head) => store.Values.HistoryHead(head.ModelId, head.Model);

    private Attempts GetAttempts(ModelCommit head)
    {
        var known = _attempts.GetValueOrDefault((head.ModelId, head.Model, head.Revision));
        var request = requests.FindRecent(head);
        return known is not null && ReferenceEquals(known.Request, request)
            ? known : new(request, Count: 0, DueMs: long.MinValue);
    }

    private void SetAttempts(ModelCommit head, Attempts attempts) =>
        _attempts[(head.ModelId, head.Model, head.Revision)] = attempts;

    [LoggerMessage(2341, LogLevel.Information, "Finished reading the history of {Model}")]
    private partial void LogFinished(string model);

    [LoggerMessage(2342, LogLevel.Information, "Could not read the history of {Model}, and will retry: {Reason}")]
    private partial void LogFailed(string model, string reason);
}
