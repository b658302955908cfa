using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Decides which holdings have been proved and which nodes have stopped answering, and tells the view. Other auditors'
/// reports only save work: for whatever they leave open, this node asks the holder itself, by the rules of
/// <see cref="AuditedHolder"/>. A lost or full report therefore costs a challenge, and never makes a copy count. No
/// node takes another's word that a holder is silent.
/// </summary>
internal sealed class HolderAuditor(
    NodeId self, SwarmViewBuilder views, GossipRecordSet records, CoreOutbox outbox, SplitMix64 random)
{
    private readonly SortedDictionary<NodeId, AuditedHolder> _holders = [];

    // The advertised holdings, by the id that reports use.
    private readonly FlatHashMap<ulong, (AuditedHolder Holder, Hash256 Model)> _holdings = new(random.Next());
    private readonly SortedSet<RecordKey> _unreadReports = [];
    private readonly SortedSet<NodeId> _changed = [], _awaitingReport = [];

    // The inputs of the last scan.
    private ImmutableArray<ModelView> _models = [];
    private ImmutableSortedDictionary<NodeId, NodeView>? _nodes;
    private long _quietUntilMs, _window;

    /// <summary>
    /// Whether a record has arrived that calls for a <see cref="Scan"/> before the next planner pass.
    /// </summary>
    public bool NeedsScan { get; private set; }

    /// <summary>Monotonic time of the next challenge; <see cref="long.MaxValue"/> if none is planned.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    private TimingProfile Timings => records.Timings;

    public void Restore(IEnumerable<KeyValuePair<NodeId, HolderAuditHistory>> saved)
    {
        foreach (var (node, history) in saved)
        {
            _holders[node] = new AuditedHolder(node, history, random);
            UpdateView(node, before: null, history);
        }
    }

    public void OnRecord(Record record)
    {
        if (record.Author == self) return;
        var holder = _holders.GetValueOrDefault(record.Author);
        switch (record.Kind)
        {
            case RecordKind.Holding:
                NeedsScan |= holder?.Advertises(RecordBodyCodec.GetModel(record)) != true;
                break;
            case RecordKind.Node:
                NeedsScan |= holder?.History.Unanswered is not null;
                break;
            case RecordKind.AuditReport:
                _unreadReports.Add(record.Key);
                NeedsScan |= _awaitingReport.Count > 0;
                break;
        }
    }

    /// <summary>
    /// Brings the evidence up to date with the view and the reports. Until <paramref name="quietUntilMs"/>
    /// (monotonic), reports may still be on their way, so old proofs are neither renewed nor forgotten.
    /// </summary>
    public void Scan(SwarmView view, long quietUntilMs, Instant now)
    {
        NeedsScan = false;
        if (view.Models != _models) ScanModels(view, now);
        ReadReports(view, now);

        var window = now.MonotonicMs < quietUntilMs ? _window : AuditTimeWindows.GetWindow(now.UnixMs, Timings);
        if (window != _window) Prune(view, now);
        if (!ReferenceEquals(view.Nodes, _nodes) || quietUntilMs != _quietUntilMs || window != _window)
            _changed.UnionWith(_holders.Keys);
        (_models, _nodes, _quietUntilMs, _window) = (view.Models, view.Nodes, quietUntilMs, window);
        ReviewChanged(view, now);
    }

    /// <summary>Hands the challenges that are due to the runner, as far as it has room. Call it after a scan.</summary>
    public void StartChallenges(AuditRunner runner, SwarmView view, Instant now)
    {
        if (NextDueMs > now.MonotonicMs) return;
        foreach (var holder in _holders.Values.Where(each => each.DueMs <= now.MonotonicMs).OrderBy(each => each.DueMs))
        {
            if (runner.IsFull) break;
            _changed.Add(holder.Id);
            if (runner.IsChallenging(holder.Id)) holder.AwaitAnswer();
            else if (holder.ChooseReplica(view, now) is { } copy)
            {
                runner.Challenge(copy, view, now);
                holder.AwaitAnswer();
            }
            else holder.BackOff(Timings, now);
        }

        ReviewChanged(view, now);
    }

    /// <summary>Records a passed audit. Returns true if it should be reported without delay.</summary>
    public bool OnPassed(ReplicaKey copy, SwarmView view, Instant now)
    {
        if (_holders.GetValueOrDefault(copy.Holder) is not { } holder) return false;
        var before = holder.History;
        var isAwaited = holder.OnPassed(copy, view, IsApproved(holder), now);
        Apply(holder, before);
        _changed.Add(holder.Id);
        ReviewChanged(view, now);
        return isAwaited;
    }

    /// <summary>
    /// Records an audit that ended without a proof. The holder is blamed if it was asked. A failure to connect counts
    /// as that only if <paramref name="shouldConnect"/>, and no other node has reported a proof for long.
    /// </summary>
    /// <param name="ended">The audit.</param>
    /// <param name="trustsSelf">False while the fault may be this node's own, such as just after a start.</param>
    /// <param name="shouldConnect">Tells whether the two nodes' records promise a path between them.</param>
    /// <param name="view">The network, with any failure that this audit has caused.</param>
    /// <param name="now">The current time.</param>
    public void OnUnproved(
        CoreInput.AuditEnded ended, bool trustsSelf, Func<bool> shouldConnect, SwarmView view, Instant now)
    {
        var copy = ended.Copy;
        if (_holders.GetValueOrDefault(copy.Holder) is not { } holder) return;
        var before = holder.History;
        var isCutOff = ended is { WasSent: false, Outcome: StorageChallengeOutcome.Offline };
        var hasOldProof = before.Unanswered is not null || holder.IsStale(Timings, now);
        var wasAsked = ended.WasSent || (isCutOff && hasOldProof && shouldConnect());
        // A wrong answer has its own consequences, and so has going offline.
        var owesAnswer = view.IsAdvertised(copy) && !view.FailedAudits.ContainsKey(copy)
            && view.Nodes.GetValueOrDefault(copy.Holder) is { AbsentSinceMs: null };

        holder.OnUnproved(copy, isCutOff, Timings, now);
        if (trustsSelf && wasAsked && owesAnswer) holder.OnUnanswered(copy, Timings, now);
        Apply(holder, before);
        _changed.Add(holder.Id);
        ReviewChanged(view, now);
    }

    /// <summary>Compares the models with those of the last scan. Both lists are ordered by model id.</summary>
    private void ScanModels(SwarmView view, Instant now)
    {
        var (at, hasNewHolding) = (0, false);
        foreach (var model in view.Models)
        {
            var id = model.Entry.ModelId;
            for (; at < _models.Length && _models[at].Entry.ModelId.CompareTo(id) < 0; at++)
                RemoveHoldings(_models[at], kept: []);
            var before = at < _models.Length && _models[at].Entry.ModelId == id ? _models[at++] : null;
            if (ReferenceEquals(before, model)) continue;
            if (before is not null) RemoveHoldings(before, model.Holders);
            foreach (var holding in model.Holders)
                hasNewHolding |= UpdateHolding(id, holding, before?.Holders.BinarySearch(holding.Node), view, now);
        }

        for (; at < _models.Length; at++) RemoveHoldings(_models[at], kept: []);
        // Reports may have arrived before the holdings that they are about.
        if (hasNewHolding) _unreadReports.UnionWith(view.Nodes.Keys.SelectMany(AuditReportCodec.ListKeys));
    }

    /// <summary>Returns true if the holding is new.</summary>
    private bool UpdateHolding(
        Hash256 model, ModelSlicesOnNode holding, ModelSlicesOnNode? before, SwarmView view, Instant now)
    {
        var isUnchanged = holding.Verified.Equals(before?.Verified) && holding.Unavailable.Equals(before?.Unavailable);
        if (holding.Node == self || holding.Verified.IsEmpty || isUnchanged) return false;
        if (!_holders.TryGetValue(holding.Node, out var holder))
        {
            holder = new AuditedHolder(holding.Node, new HolderAuditHistory { ProvedMs = now.UnixMs }, random);
            _holders.Add(holding.Node, holder);
            Apply(holder, before: null);
        }

        var isNew = !holder.Advertises(model);
        if (isNew) _holdings.GetOrAddRef(AuditReportCodec.ComputeCopyId(holding.Node, model)) = (holder, model);
        holder.OnHolding(model, DrawTurnMs(view, now));
        _changed.Add(holding.Node);
        return isNew;
    }

    private void RemoveHoldings(ModelView before, ImmutableArray<ModelSlicesOnNode> kept)
    {
        foreach (var holding in before.Holders)
        {
            if (kept.BinarySearch(holding.Node) is { Verified.IsEmpty: false }) continue;
            if (_holders.GetValueOrDefault(holding.Node) is not { } holder) continue;
            holder.OnHoldingGone(before.Entry.ModelId);
            _holdings.Remove(AuditReportCodec.ComputeCopyId(holding.Node, before.Entry.ModelId));
            _changed.Add(holding.Node);
        }
    }

    private void ReadReports(SwarmView view, Instant now)
    {
        if (_unreadReports.Count == 0) return;
        Func<long> drawTurnMs = () => DrawTurnMs(view, now);
        foreach (var key in _unreadReports.ToList())
        {
            var (report, author) = (records.Find(key), view.Nodes.GetValueOrDefault(key.Author));
            // The author's node record may still arrive.
            if (report is not null && author is null) continue;
            _unreadReports.Remove(key);
            // Anyone can create keys to vouch for their own copies.
            if (report is null || author!.IsOnProbation(now) || author.Silence is not null) continue;
            foreach (var (copyId, passedMs) in AuditReportCodec.ListPasses(report, Timings))
            {
                if (!_holdings.TryGetValue(copyId, out var holding) || holding.Holder.Id == key.Author) continue;
                holding.Holder.OnReported(holding.Model, Math.Min(passedMs, now.UnixMs), drawTurnMs);
                _changed.Add(holding.Holder.Id);
            }
        }
    }

    private void Prune(SwarmView view, Instant now)
    {
        foreach (var holder in _holders.Values.ToList())
        {
            var before = holder.History;
            var isOnline = view.Nodes.GetValueOrDefault(holder.Id) is { AbsentSinceMs: null };
            if (holder.HoldsNothing && (isOnline || now.UnixMs - before.ProvedMs > Timings.LostMs))
            {
                _holders.Remove(holder.Id);
                _awaitingReport.Remove(holder.Id);
                UpdateView(holder.Id, before, after: null);
                outbox.Add(new CoreOutput.SaveHolderHistoryRequest(holder.Id, null));
                continue;
            }

            holder.Prune(now);
            Apply(holder, before);
        }
    }

    private void ReviewChanged(SwarmView view, Instant now)
    {
        if (_changed.Count == 0) return;
        Func<long> drawTurnMs = () => DrawTurnMs(view, now);
        var needsOwnProof = AuditsEveryHolder(view);
        foreach (var id in _changed)
        {
            if (!_holders.TryGetValue(id, out var holder)) continue;
            var before = holder.History;
            holder.OnNode(views.Members.Roster.IsBlocked(id) ? null : view.Nodes.GetValueOrDefault(id), drawTurnMs);
            holder.AcceptReports(needsOwnProof);
            var isApproved = IsApproved(holder);
            holder.Schedule(isApproved, _quietUntilMs, Timings, now);
            if (holder.AwaitsReport && !isApproved) _awaitingReport.Add(id);
            else _awaitingReport.Remove(id);
            Apply(holder, before);
        }

        _changed.Clear();
        NextDueMs = _holders.Count == 0 ? long.MaxValue : _holders.Values.Min(holder => holder.DueMs);
    }

    /// <summary>
    /// Passes a changed history to the view and the database. A newer proof alone is not worth a write.
    /// </summary>
    private void Apply(AuditedHolder holder, HolderAuditHistory? before)
    {
        var after = holder.History;
        if (ReferenceEquals(before, after) || before == after with { ProvedMs = before?.ProvedMs ?? 0 }) return;
        UpdateView(holder.Id, before, after);
        outbox.Add(new CoreOutput.SaveHolderHistoryRequest(holder.Id, after));
    }

    private void UpdateView(NodeId node, HolderAuditHistory? before, HolderAuditHistory? after)
    {
        var (had, has) = (before?.Models ?? [], after?.Models ?? []);
        foreach (var model in has.SymmetricExcept(had)) views.SetProved(node, model, has.Contains(model));
        views.SetSilence(
            node,
            after is { Unanswered: { IsConfirmed: true } unanswered } ? (unanswered.SinceMs, after.ProvedMs) : null);
    }

    private bool IsApproved(AuditedHolder holder) => views.Members.Roster.IsApproved(holder.Id);

    /// <summary>
    /// Whether this node asks first, and believes no report about a holder that has never answered it. That is cheap in
    /// a small network. In a large one only the founder and the curators do it, whose verdicts people rely on.
    /// </summary>
    private bool AuditsEveryHolder(SwarmView view) => view.IsSmall || views.Members.Roster.IsCurator(self);

    // The first node to ask reports its result, which spares the others their turns.
    private long DrawTurnMs(SwarmView view, Instant now) =>
        now.MonotonicMs + (AuditsEveryHolder(view) ? 0 : random.NextBelow(view.AuditTurnsMs));
}
