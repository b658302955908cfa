using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using RuleChange = WeightSwarm.V1.RuleChange;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Makes every change to the network rules and member lists, so that none drops a model or undoes a rule that this node
/// has not seen. A founder that may be behind signs records that lose to any later version, and keeps its changes
/// pending to apply them to that version too. See docs/internals/catalogue.md.
/// </summary>
public sealed class RuleSigner(CatalogueService catalogue, NodeStore store, SwarmHandle swarm, Clock clock)
{
    // The sequence steps. A better informed signer takes a larger one, and so wins against a later restore.
    private const uint RestoredAlone = 1, Alone = 10, RestoredWithPeer = 100, ByClock = uint.MaxValue;

    private const long CatchUpTimeoutMs = 10_000, CatchUpPollMs = 200;

    // Steps and renewals raise a sequence number by less than this.
    private const ulong SeqMargin = 1_000;

    private readonly AsyncLock _lock = new();
    private readonly CuratorTakeover _takeover = new(catalogue, swarm);
    private readonly Lock _pendingLock = new();
    private Pending? _pending;

    private sealed record Pending(NetworkId Network, IReadOnlyList<RuleChange> Changes);

    /// <summary>The network that this process created, and whose every rule it has therefore seen.</summary>
    internal NetworkId? Created { get; set; }

    internal bool HasPending => LoadPending().Count > 0;

    /// <summary>The curators whose removal or stricter limits wait until this node has all their entries.</summary>
    public IEnumerable<NodeId> DeferredCurators => ListDeferred().Select(RuleChanges.GetCurator);

    /// <summary>Returns the rules as they will be once the deferred changes of curators are complete.</summary>
    public Charter Preview(Charter charter) => ListDeferred().Aggregate(charter, RuleChanges.ApplyInFull);

    /// <summary>Adds nodes to a key's list of blocked or approved members, or removes them.</summary>
    /// <exception cref="CommandException">The list would be too long. Nothing has changed.</exception>
    public Task ChangeMembersAsync(
        CatalogueSigningKey key, IReadOnlyList<NodeId> nodes, bool isBlock, bool isListed,
        CancellationToken cancellation)
    {
        var changes = nodes.Select(node => RuleChanges.ForMember(node, isBlock, isListed)).ToList();
        return key.Curator is null
            ? ChangeAsync(key, changes, cancellation) : SignMembersAsync(key, changes, step: 0, cancellation);
    }

    /// <summary>Applies the pending changes, and then the <paramref name="added"/> ones, to the rules.</summary>
    internal async Task<CuratorTakeoverResult> ChangeAsync(
        CatalogueSigningKey founder, IReadOnlyList<RuleChange> added, CancellationToken cancellation)
    {
        if (added.Count > 0) await WaitToCatchUpAsync(added, cancellation);
        using var locked = await _lock.EnterAsync(cancellation);
        while (true)
        {
            // Read together, so that the step describes this version of the rules.
            var stored = LoadPending();
            var (charter, changes, isSynchronised) = await swarm.QueryNetworkAsync(
                core => (core.Charter!, Review(core, founder.Author.Id, stored, added), core.IsSynchronised),
                cancellation);
            var step = ChooseStep(isSynchronised);
            var key = founder with { Step = step == ByClock ? null : step };
            var ofCharter = changes.FindAll(change => change.Member.IsEmpty);
            var after = ofCharter.Aggregate(charter, RuleChanges.Apply);
            var result = await TakeOverAsync(key, charter, after, changes, cancellation);
            var signsCharter = AreDifferent(charter, after) || ofCharter.Exists(change => change.Step < step);
            if (signsCharter) changes.AddRange(ApprovePreviousNode(charter));
            await SignMembersAsync(key, changes.FindAll(change => !change.Member.IsEmpty), step, cancellation);
            if (signsCharter)
            {
                if (!await catalogue.TryReplaceCharterAsync(key, charter, after, cancellation)) continue;
                foreach (var change in ofCharter) change.Step = step;
            }
            if (step == ByClock) changes.RemoveAll(change => change.Curator is not { IsDeferred: true });
            if (!changes.SequenceEqual(stored)) SavePending(new NetworkId(founder.Author.Id.Hash), changes);
            return result;
        }
    }

    /// <summary>Names this node in the rules as the founder's, unless they have changed meanwhile.</summary>
    internal async Task BecomeFounderNodeAsync(
        CatalogueSigningKey founder, Charter charter, CancellationToken cancellation)
    {
        await ChangeAsync(founder, ApprovePreviousNode(charter), cancellation);
        await catalogue.SetFounderNodeAsync(founder, charter, cancellation);
    }

    /// <summary>Starts the period after which a restored node expects no more unseen rules.</summary>
    internal void OnCaughtUp()
    {
        if (store.Values.CaughtUpAfterRestore.Get() == 0) store.Values.CaughtUpAfterRestore.Save(clock.Now.UnixMs);
    }

    // The founder's node needs no approval, so its copies would stop counting when this node takes its place.
    private List<RuleChange> ApprovePreviousNode(Charter charter)
    {
        if (charter.FounderNode is not { } previous || previous == swarm.Current?.Self) return [];
        var approval = RuleChanges.ForMember(previous, isBlock: false, isListed: true);
        approval.UntilSeq = (ulong)clock.Now.UnixMs + SeqMargin;
        return [approval];
    }

    /// <summary>Waits briefly for the records of the peers that are connected.</summary>
    private async Task WaitToCatchUpAsync(IReadOnlyList<RuleChange> added, CancellationToken cancellation)
    {
        var charter = swarm.RequireCharter();
        var curators = added.Where(change => change.Curator is { } one && RuleChanges.NeedsAllEntries(charter, one))
            .Select(change => RuleChanges.GetCurator(change.Curator)).ToList();
        var untilMs = clock.Now.MonotonicMs + CatchUpTimeoutMs;
        while (clock.Now.MonotonicMs < untilMs)
        {
            // The core's time does not advance while it is idle.
            swarm.Post(new CoreInput.Tick());
            if (!await swarm.QueryNetworkAsync(IsBehind, cancellation)) return;
            await Task.Delay(TimeSpan.FromMilliseconds(CatchUpPollMs), clock.Time, cancellation);
        }

        bool IsBehind(SwarmCore core)
        {
            var isCatchingUp = core.Peers.Any() && core.Network != Created && !core.IsSynchronised;
            if (isCatchingUp) return true;
            return core.Peers.Any(peer => curators.Contains(peer.Peer) && !core.HasRecordsOf(peer.Peer));
        }
    }

    /// <summary>Returns copies of the changes that still apply, oldest first, and marks those that must wait.</summary>
    private List<RuleChange> Review(
        SwarmCore core, NodeId founder, IReadOnlyList<RuleChange> stored, IReadOnlyList<RuleChange> added)
    {
        if (core.Charter is not { } charter || core.Network.Hash != founder.Hash) throw SwarmHandle.NoNetwork();
        bool StillApplies(RuleChange one) => GetSeq(one) <= one.UntilSeq && !IsOverruled(core, founder, one);
        var changes = stored.Where(change => change.Curator is { IsDeferred: true } || StillApplies(change))
            .Select(change => change.Clone()).ToList();
        foreach (var change in added)
        {
            if (change.Curator is { } curator) changes.RemoveAll(earlier => earlier.Curator?.Key == curator.Key);
            changes.Add(new(change) { UntilSeq = Math.Max((ulong)clock.Now.UnixMs, GetSeq(change)) + SeqMargin });
        }
        foreach (var change in changes.Select(change => change.Curator).OfType<V1.CuratorChange>())
        {
            var curator = RuleChanges.GetCurator(change);
            change.IsDeferred = RuleChanges.NeedsAllEntries(charter, change)
                && curator != core.Self && !core.HasRecordsOf(curator);
        }
        return changes;

        ulong GetSeq(RuleChange change) => core.FindRecord(RuleChanges.GetRecordKey(change, founder))?.Seq ?? 0;
    }

    /// <summary>
    /// Whether another holder of the key has undone a change since it was made. If both take small steps, the sequence
    /// number does not show that, and they would undo each other's changes endlessly.
    /// </summary>
    private bool IsOverruled(SwarmCore core, NodeId founder, RuleChange change)
    {
        var record = core.FindRecord(RuleChanges.GetRecordKey(change, founder));
        if (record is null || (ulong)record.IssuedMs <= change.UntilSeq || catalogue.HasSigned(record)) return false;
        if (change.Member.IsEmpty) return AreDifferent(core.Charter!, RuleChanges.Apply(core.Charter!, change));
        var (page, node) = (MemberList.Read([record], founder), RuleChanges.GetMember(change));
        return change.HasBlocked
            ? page.Blocked.Contains(node) != change.Blocked : page.Approved.Contains(node) != change.Approved;
    }

    private static bool AreDifferent(Charter before, Charter after) =>
        after.Policy != before.Policy || !after.Curators.SequenceEqual(before.Curators);

    private uint ChooseStep(bool isSynchronised)
    {
        if (swarm.Network == Created) return ByClock;
        // The first peers that a restored node meets may have been away, and have missed the same rules.
        var caughtUpMs = store.Values.CaughtUpAfterRestore.Get();
        var isRecentlyRestored = caughtUpMs == 0 || clock.Now.UnixMs - caughtUpMs < swarm.Timings.LostMs;
        if (isRecentlyRestored) return isSynchronised ? RestoredWithPeer : RestoredAlone;
        return isSynchronised ? ByClock : Alone;
    }

    /// <summary>
    /// Takes over the entries of each curator whose rights change, and adds a removed curator's approvals to
    /// <paramref name="changes"/>. Returns the result for the newest change.
    /// </summary>
    private async Task<CuratorTakeoverResult> TakeOverAsync(
        CatalogueSigningKey founder, Charter before, Charter after, List<RuleChange> changes,
        CancellationToken cancellation)
    {
        CuratorTakeoverResult result = default;
        foreach (var change in changes.FindAll(change => change.Curator is not null))
        {
            result = default;
            var id = RuleChanges.GetCurator(change.Curator);
            var isNew = change.Step == 0;
            if (before.FindCurator(id) is not { } old) continue;
            if (old == after.FindCurator(id) && !isNew) continue;
            var final = RuleChanges.ApplyInFull(after, change.Curator);
            result = await _takeover.RunAsync(founder, old, final, change.Curator.SinceMs, cancellation);
            // Approvals have no dates, so none of a stolen key's are kept.
            if (final.FindCurator(id) is not null || change.Curator.SinceMs > 0) continue;
            var (own, approved) = await swarm.QueryNetworkAsync(
                core => (core.GetMemberList(founder.Author.Id), core.GetMemberList(id).Approved), cancellation);
            if (before.Policy.RequiresApproval) approved = approved.Add(id);
            changes.InsertRange(changes.IndexOf(change), own.Inherit(approved).Approved.Except(own.Approved).Select(
                node => new RuleChange(RuleChanges.ForMember(node, isBlock: false, isListed: true))
                {
                    UntilSeq = change.UntilSeq,
                }));
        }
        return result;
    }

    private async Task SignMembersAsync(
        CatalogueSigningKey key, List<RuleChange> changes, uint step, CancellationToken cancellation)
    {
        if (changes.Count == 0) return;
        var before = await swarm.QueryNetworkAsync(core => core.GetMemberList(key.Author.Id), cancellation);
        var after = changes.Aggregate(before, RuleChanges.ApplyToMembers);
        var moved = before.Approved.SymmetricExcept(after.Approved)
            .Union(before.Blocked.SymmetricExcept(after.Blocked));
        var due = changes.FindAll(change => change.Step < step || moved.Contains(RuleChanges.GetMember(change)));
        await catalogue.ChangeMembersAsync(
            key, due.Select(RuleChanges.GetMember), list => changes.Aggregate(list, RuleChanges.ApplyToMembers),
            cancellation);
        foreach (var change in due) change.Step = step;
    }

    private IEnumerable<V1.CuratorChange> ListDeferred() =>
        LoadPending().Select(change => change.Curator).Where(curator => curator is { IsDeferred: true });

    private IReadOnlyList<RuleChange> LoadPending()
    {
        if (swarm.Network is not { } network) return [];
        lock (_pendingLock)
        {
            if (_pending?.Network != network)
                _pending = new(network, store.Values.PendingRules(network).Get()?.Changes ?? []);
            return _pending.Changes;
        }
    }

    private void SavePending(NetworkId network, List<RuleChange> changes)
    {
        store.Values.PendingRules(network).Save(changes.Count == 0 ? null : new() { Changes = { changes } });
        lock (_pendingLock) _pending = new(network, changes);
    }
}
