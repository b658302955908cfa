using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;
using RuleChange = WeightSwarm.V1.RuleChange;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Makes every change to the network rules and member lists, so that none drops a model or undoes a rule that this node
/// has not seen. See docs/internals/catalogue.md.
/// <para>Example: a founder's node that is <see cref="SignerState.Alone"/> raises the target from 3 copies to 4. It
/// adds only 10 to the rules' sequence number, and keeps the change in <see cref="PendingRuleChanges"/>. A peer then
/// brings rules that the node had missed. Their larger number wins, so the node applies the change to them too. Once it
/// is <see cref="SignerState.CaughtUp"/>, it numbers the result by the clock, and the change is no longer pending.
/// </para>
/// </summary>
public sealed class RuleSigner(CatalogueService catalogue, NodeStore store, SwarmHandle swarm, Clock clock)
{
    private const long CatchUpTimeoutMs = 10_000, CatchUpPollMs = 200;

    private readonly AsyncLock _lock = new();
    private readonly CuratorTakeover _takeover = new(catalogue, swarm);
    private readonly PendingRuleChanges _pending = new(catalogue, store, swarm, clock);

    /// <summary>
    /// How sure the founder's node is to have seen the latest rules. The value is the step by which it raises a
    /// sequence number, so a better informed signer wins against a later restore. The values are stored, in
    /// <see cref="RuleChange.Step"/>, and must not change.
    /// </summary>
    private enum SignerState : uint
    {
        /// <summary>The founder has not signed the change.</summary>
        None = 0,
        /// <summary>Recently restored from a backup, and not synchronised with a peer.</summary>
        RestoredAlone = 1,
        /// <summary>Not synchronised with a peer.</summary>
        Alone = 10,
        /// <summary>Synchronised, but recently restored. Its first peers may have missed the same rules.</summary>
        RestoredWithPeer = 100,
        /// <summary>Has seen every rule, and uses the clock as the sequence number instead of a step.</summary>
        CaughtUp = uint.MaxValue,
    }

    /// <summary>The network that this process created, and whose every rule it has therefore seen.</summary>
    internal NetworkId? Created { get; set; }

    internal bool HasPending => _pending.Load().Count > 0;

    /// <summary>The curators whose removal or stricter limits wait until this node has all their entries.</summary>
    public IEnumerable<NodeId> DeferredCurators => _pending.ListDeferred().Select(RuleChanges.GetCurator);

    /// <summary>Returns the rules as they will be once the deferred changes of curators are complete.</summary>
    public Charter Preview(Charter charter) => _pending.ListDeferred().Aggregate(charter, RuleChanges.ApplyInFull);

    /// <summary>Adds nodes to a key's list of blocked or approved members, or removes them.</summary>
    /// <exception cref="CommandException">The list would be too long. Nothing has changed.</exception>
    public Task ChangeMembersAsync(
        CatalogueSigningKey key, IReadOnlyList<NodeId> nodes, bool isBlock, bool isListed,
        CancellationToken cancellation)
    {
        var changes = nodes.Select(node => RuleChanges.ForMember(node, isBlock, isListed)).ToList();
        if (key.Curator is null) return ChangeAsync(key, changes, cancellation);
        // A curator's changes are never pending.
        return SignMembersAsync(key, changes, SignerState.None, cancellation);
    }

    /// <summary>Applies the pending changes, and then the <paramref name="added"/> ones, to the rules.</summary>
    internal async Task<CuratorTakeoverResult> ChangeAsync(
        CatalogueSigningKey founder, IReadOnlyList<RuleChange> added, CancellationToken cancellation)
    {
        if (added.Count > 0) await WaitToCatchUpAsync(added, cancellation);
        using var locked = await _lock.EnterAsync(cancellation);
        while (true)
            if (await TrySignAsync(founder, added, cancellation) is { } result)
                return result;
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

    /// <summary>Signs all changes that still apply. Returns null if other rules have arrived meanwhile.</summary>
    private async Task<CuratorTakeoverResult?> TrySignAsync(
        CatalogueSigningKey founder, IReadOnlyList<RuleChange> added, CancellationToken cancellation)
    {
        var stored = _pending.Load();
        // Read together, so that the state describes this version of the rules.
        var (before, changes, isSynchronised) = await swarm.QueryNetworkAsync(
            core => (core.Charter!, _pending.Review(core, founder.Author.Id, stored, added), core.IsSynchronised),
            cancellation);
        var state = GetState(isSynchronised);
        var key = founder with { Step = state == SignerState.CaughtUp ? null : (uint)state };

        var charterChanges = changes.FindAll(RuleChanges.IsOfCharter);
        var after = charterChanges.Aggregate(before, RuleChanges.Apply);
        var signsCharter = RuleChanges.AreDifferent(before, after)
            || charterChanges.Exists(change => GetSignedState(change) < state);

        // The entries and approvals come first, so that they never stop counting under the new charter.
        var result = await TakeOverAsync(key, before, after, changes, cancellation);
        if (signsCharter) changes.AddRange(ApprovePreviousNode(before));
        await SignMembersAsync(key, changes.FindAll(change => !RuleChanges.IsOfCharter(change)), state, cancellation);
        if (signsCharter)
        {
            if (!await catalogue.TryReplaceCharterAsync(key, before, after, cancellation)) return null;
            MarkSigned(charterChanges, state);
        }

        // No unseen rules can replace those that were numbered by the clock.
        if (state == SignerState.CaughtUp) changes.RemoveAll(change => !RuleChanges.IsDeferred(change));
        if (!changes.SequenceEqual(stored)) _pending.Save(new NetworkId(founder.Author.Id.Hash), changes);
        return result;
    }

    private SignerState GetState(bool isSynchronised)
    {
        if (swarm.Network == Created) return SignerState.CaughtUp;
        var caughtUpMs = store.Values.CaughtUpAfterRestore.Get();
        var isRecentlyRestored = caughtUpMs == 0 || clock.Now.UnixMs - caughtUpMs < swarm.Timings.LostMs;
        if (isRecentlyRestored) return isSynchronised ? SignerState.RestoredWithPeer : SignerState.RestoredAlone;
        return isSynchronised ? SignerState.CaughtUp : SignerState.Alone;
    }

    /// <summary>Returns the state in which a change was last signed. It is signed again in any better one.</summary>
    private static SignerState GetSignedState(RuleChange change) => (SignerState)change.Step;

    private static void MarkSigned(List<RuleChange> changes, SignerState state)
    {
        foreach (var change in changes) change.Step = (uint)state;
    }

    // The founder's node needs no approval, so its copies would stop counting when this node takes its place.
    private List<RuleChange> ApprovePreviousNode(Charter charter)
    {
        if (charter.FounderNode is not { } previous || previous == swarm.Current?.Self) return [];
        return [CreateApproval(previous, _pending.ComputeUntilSeq())];
    }

    private static RuleChange CreateApproval(NodeId node, ulong untilSeq) =>
        new(RuleChanges.ForMember(node, isBlock: false, isListed: true)) { UntilSeq = untilSeq };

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
            if (before.FindCurator(id) is not { } old) continue;
            var isAlreadyApplied = GetSignedState(change) != SignerState.None && old == after.FindCurator(id);
            if (isAlreadyApplied) continue;
            var final = RuleChanges.ApplyInFull(after, change.Curator);
            result = await _takeover.RunAsync(founder, old, final, change.Curator.SinceMs, cancellation);

            var isRemoved = final.FindCurator(id) is null;
            // Approvals have no dates, so none of a stolen key's are kept.
            var isStolen = change.Curator.SinceMs > 0;
            if (!isRemoved || isStolen) continue;
            var inherited = await ListInheritedApprovalsAsync(founder.Author.Id, id, before, cancellation);
            // They precede the removal, so that the founder's later changes override them.
            var approvals = inherited.Select(node => CreateApproval(node, change.UntilSeq));
            changes.InsertRange(changes.IndexOf(change), approvals);
        }
        return result;
    }

    /// <summary>Lists the nodes that the founder must approve so that they still count without a curator.</summary>
    private async Task<IEnumerable<NodeId>> ListInheritedApprovalsAsync(
        NodeId founder, NodeId curator, Charter charter, CancellationToken cancellation)
    {
        var (own, approved) = await swarm.QueryNetworkAsync(
            core => (core.GetMemberList(founder), core.GetMemberList(curator).Approved), cancellation);
        if (charter.Policy.RequiresApproval) approved = approved.Add(curator);
        return own.Inherit(approved).Approved.Except(own.Approved);
    }

    /// <summary>Signs the pages of members that change, or that were last signed in a worse state.</summary>
    private async Task SignMembersAsync(
        CatalogueSigningKey key, List<RuleChange> changes, SignerState state, CancellationToken cancellation)
    {
        if (changes.Count == 0) return;
        var before = await swarm.QueryNetworkAsync(core => core.GetMemberList(key.Author.Id), cancellation);
        var after = changes.Aggregate(before, RuleChanges.ApplyToMembers);
        var moved = before.Approved.SymmetricExcept(after.Approved)
            .Union(before.Blocked.SymmetricExcept(after.Blocked));
        var due = changes.FindAll(
            change => GetSignedState(change) < state || moved.Contains(RuleChanges.GetMember(change)));
        await catalogue.ChangeMembersAsync(
            key, due.Select(RuleChanges.GetMember), list => changes.Aggregate(list, RuleChanges.ApplyToMembers),
            cancellation);
        MarkSigned(due, state);
    }
}
