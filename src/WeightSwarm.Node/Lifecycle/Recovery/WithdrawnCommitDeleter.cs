using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Deletes the files of withdrawn commits from the state folder and the donated disks, if the owner has opted in. It
/// spares the commits of pinned models. Nothing is stored about its progress, so each pass decides afresh.
/// </summary>
internal sealed partial class WithdrawnCommitDeleter(
    WithdrawnCommitFiles files, RecoveryMetadataUpdateLoop disks, DonationLedger ledger, NodeStore store,
    OfferQueue offers, NetworkMembershipService network, LiveSettings settings, SwarmHandle swarm, Clock clock,
    ILogger<WithdrawnCommitDeleter> log) : PeriodicLoop(clock)
{
    private readonly ConcurrentDictionary<Hash256, long> _addedInPass = [];
    private Dictionary<Hash256, CommitDeletionOrder> _previous = [];
    private Dictionary<LocalModelKey, Cleaning> _cleaned = [];
    private long _pass;

    /// <summary>The inputs of a folder's last cleaning. Its disk may sleep until they change.</summary>
    private sealed record Cleaning(CatalogueEntry? Stored, int Commits, long ScrubPass);

    protected override long IntervalMs => swarm.PollTimings.WithdrawalPollMs;

    private bool IsAllowed => settings.Latest.Get<bool>(SettingTable.DeleteWithdrawn);

    protected override void OnStarting() =>
        store.Content.Attaching += hash => _addedInPass[hash] = Interlocked.Read(ref _pass);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var pass = Interlocked.Increment(ref _pass);
        foreach (var old in _addedInPass.Where(added => added.Value < pass - 1)) _addedInPass.TryRemove(old);

        var current = await FindOrdersAsync(stopping);
        // A commit must be found twice, which leaves time to undo a withdrawal.
        var orders = current.Select(KeepFoundBefore).Where(order => !order.Commits.All.IsEmpty).ToList();
        _previous = current.ToDictionary(order => order.Entry.ModelId);
        await DeleteOnDisksAsync(orders, stopping);
        if (orders.Count > 0) await DeleteInStateAsync(orders, stopping);
    }

    private async Task<List<CommitDeletionOrder>> FindOrdersAsync(CancellationToken stopping)
    {
        if (!IsAllowed) return [];
        var pinned = store.Pins.List().ToHashSet();
        return await swarm.QueryAsync(core => core is null || !IsCurrent(core) ? [] : ListOrders(core), stopping);

        List<CommitDeletionOrder> ListOrders(SwarmCore core) =>
        [
            .. ListEntries(core).Where(entry => entry.ListWithdrawnCommits().Any() && !pinned.Contains(entry.ModelId))
                .Select(entry => new CommitDeletionOrder(entry, ListDeletable(core, entry))),
        ];

        static CommitList ListDeletable(SwarmCore core, CatalogueEntry entry) =>
            core.FindWithdrawal(entry.ModelId) is { ByFounder: true }
                ? entry.Commits : core.ListDeletableCommits(entry.ModelId);
    }

    // A founder whose network has no other node has nobody to catch up with.
    private static bool IsCurrent(SwarmCore core) =>
        core.IsCaughtUp || (core.Charter?.FounderNode == core.Self && core.View?.Nodes.Count <= 1);

    private static IEnumerable<CatalogueEntry> ListEntries(SwarmCore core) =>
        (core.View?.Models ?? []).Select(model => model.Entry).Concat(core.ListWithdrawals().Select(ToEntry));

    // The founder's withdrawal of a model covers its commits. While it is stored here, its local entry keeps them.
    private static CatalogueEntry ToEntry(ModelWithdrawal withdrawal) => withdrawal.ByFounder
        ? withdrawal.Entry.Attach(withdrawal.Entry.Attachments.Select(commit => commit.Withdraw())) : withdrawal.Entry;

    private CommitDeletionOrder KeepFoundBefore(CommitDeletionOrder order)
    {
        var before = _previous.GetValueOrDefault(order.Entry.ModelId)?.Commits;
        var commits = order.Commits.All.Where(commit => before?.Find(commit)?.Round == commit.Round);
        return order with { Commits = CommitList.Create(commits) };
    }

    private async Task DeleteOnDisksAsync(List<CommitDeletionOrder> orders, CancellationToken stopping)
    {
        var scrubPass = MetadataScrubSchedule.GetPass(Clock.Now.MonotonicMs, swarm.Timings);
        Dictionary<LocalModelKey, Cleaning> cleaned = [];
        foreach (var order in orders.Where(order => files.KnowsNeededFiles(order.Entry.ModelId)))
        {
            var cleaning = new Cleaning(store.Entries.Get(order.Entry.ModelId), order.Commits.All.Length, scrubPass);
            foreach (var (key, id, _, _) in store.Models.ListFolders(order.Entry.ModelId))
            {
                if (id is not { } donation || ledger.GetStatus(donation) is not { IsWritable: true }) continue;
                var isClean = _cleaned.GetValueOrDefault(key) == cleaning || await disks.TryChangeAsync(
                    donation, key.Folder,
                    () => IsAllowed && files.TryDeleteOnDisk(order, donation, key.Folder), stopping);
                if (isClean) cleaned[key] = cleaning;
            }
        }
        _cleaned = cleaned;
    }

    private async Task DeleteInStateAsync(List<CommitDeletionOrder> orders, CancellationToken stopping)
    {
        // Nothing can be listed or offered while this is held.
        using var membership = await network.LockAsync(stopping);
        var others = await swarm.QueryAsync(ListEntriesAndProposals, stopping);
        var found = files.FindInState(orders, others.Concat(offers.ListPending()));
        // `add` stores a commit's files and manifest before it lists the commit, and skips the files that are here.
        foreach (var added in _addedInPass.Keys.TakeWhile(_ => found.Count > 0))
            found.ExceptWith(files.ListNamedFiles(added).Append(added));
        if (found.Count == 0 || !IsAllowed) return;
        foreach (var hash in found) store.Content.Delete(hash);
        LogDeleted(found.Count);

        static List<CatalogueEntry> ListEntriesAndProposals(SwarmCore? core) => core is null ? [] :
        [
            .. ListEntries(core),
            .. core.Proposals.Where(one => one.RejectionReason is null).Select(one => one.Entry),
        ];
    }

    [LoggerMessage(2855, LogLevel.Information,
        "Deleted files of withdrawn commits ({Count}), because catalogue.delete-withdrawn is set")]
    private partial void LogDeleted(int count);
}
