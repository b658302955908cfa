using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using RuleChange = WeightSwarm.V1.RuleChange;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Stores the founder's changes that <see cref="RuleSigner"/> may have to apply again, and decides which still apply.
/// </summary>
internal sealed class PendingRuleChanges(CatalogueService catalogue, NodeStore store, SwarmHandle swarm, Clock clock)
{
    // Steps and renewals raise a sequence number by less than this.
    private const ulong SeqMargin = 1_000;

    private readonly Lock _lock = new();
    private (NetworkId Network, IReadOnlyList<RuleChange> Changes)? _cached;

    private enum ChangeState
    {
        /// <summary>Signed, but a version of the rules that this node has not seen could still replace it.</summary>
        Provisional,
        /// <summary>Removes or limits a curator, and waits until this node has all of that curator's entries.</summary>
        Deferred,
        /// <summary>Cancelled by rules that were numbered by the clock after the change was requested.</summary>
        Superseded,
        /// <summary>Undone by another holder of the founder's key.</summary>
        Overruled,
    }

    /// <summary>Returns the current network's pending changes, oldest first. They must not be modified.</summary>
    public IReadOnlyList<RuleChange> Load()
    {
        if (swarm.Network is not { } network) return [];
        lock (_lock)
        {
            if (_cached?.Network != network)
                _cached = (network, store.Values.PendingRules(network).Get()?.Changes ?? []);
            return _cached.Value.Changes;
        }
    }

    public void Save(NetworkId network, List<RuleChange> changes)
    {
        store.Values.PendingRules(network).Save(changes.Count == 0 ? null : new() { Changes = { changes } });
        lock (_lock) _cached = (network, changes);
    }

    public IEnumerable<V1.CuratorChange> ListDeferred() =>
        Load().Where(RuleChanges.IsDeferred).Select(change => change.Curator);

    /// <summary>
    /// Returns the largest sequence number of the rules to which a change that is requested now applies.
    /// <paramref name="currentSeq"/> is that of the record which it changes.
    /// </summary>
    public ulong ComputeUntilSeq(ulong currentSeq = 0) => Math.Max((ulong)clock.Now.UnixMs, currentSeq) + SeqMargin;

    /// <summary>
    /// Returns copies of the changes that still apply, oldest first, and marks those that must wait. Runs on the core's
    /// thread.
    /// </summary>
    /// <exception cref="CommandException">This node is not in the founder's network.</exception>
    public List<RuleChange> Review(
        SwarmCore core, NodeId founder, IReadOnlyList<RuleChange> stored, IReadOnlyList<RuleChange> added)
    {
        if (core.Charter is not { } charter || core.Network.Hash != founder.Hash) throw SwarmHandle.NoNetwork();
        var changes = stored
            .Where(change => GetState(core, founder, change) is ChangeState.Provisional or ChangeState.Deferred)
            .Select(change => change.Clone()).ToList();
        foreach (var change in added)
        {
            if (change.Curator is { } curator) changes.RemoveAll(earlier => earlier.Curator?.Key == curator.Key);
            var currentSeq = FindRecord(core, founder, change)?.Seq ?? 0;
            changes.Add(new(change) { UntilSeq = ComputeUntilSeq(currentSeq) });
        }
        foreach (var change in changes.Select(change => change.Curator).OfType<V1.CuratorChange>())
        {
            var curator = RuleChanges.GetCurator(change);
            change.IsDeferred = RuleChanges.NeedsAllEntries(charter, change) && MayLackEntries(curator);
        }
        return changes;

        bool MayLackEntries(NodeId curator) => curator != core.Self && !core.HasRecordsOf(curator);
    }

    private ChangeState GetState(SwarmCore core, NodeId founder, RuleChange change)
    {
        if (RuleChanges.IsDeferred(change)) return ChangeState.Deferred;
        if (FindRecord(core, founder, change) is not { } record) return ChangeState.Provisional;
        if (record.Seq > change.UntilSeq) return ChangeState.Superseded;
        // If two holders of the key both take small steps, the sequence number does not show which change came later.
        // Without the date, they would undo each other's changes endlessly.
        var isSignedLaterElsewhere = (ulong)record.IssuedMs > change.UntilSeq && !catalogue.HasSigned(record);
        return isSignedLaterElsewhere && IsUndone(change, record, core.Charter!, founder)
            ? ChangeState.Overruled : ChangeState.Provisional;
    }

    /// <summary>Whether the rules, or the page of members in <paramref name="record"/>, lack the change.</summary>
    private static bool IsUndone(RuleChange change, Record record, Charter charter, NodeId founder)
    {
        if (RuleChanges.IsOfCharter(change))
            return RuleChanges.AreDifferent(charter, RuleChanges.Apply(charter, change));
        var page = MemberList.Read([record], founder);
        var node = RuleChanges.GetMember(change);
        return change.HasBlocked
            ? page.Blocked.Contains(node) != change.Blocked : page.Approved.Contains(node) != change.Approved;
    }

    private static Record? FindRecord(SwarmCore core, NodeId founder, RuleChange change) =>
        core.FindRecord(RuleChanges.GetRecordKey(change, founder));
}
