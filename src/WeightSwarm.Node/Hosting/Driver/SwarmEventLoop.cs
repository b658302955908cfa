using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// The single-threaded event loop that drives <see cref="SwarmCore"/>, the protocol state machine. It passes inputs to
/// it in order, persists the records that it accepted, and only then executes its outputs. Nothing else accesses the
/// state machine.
/// </summary>
internal sealed class SwarmEventLoop(
    Clock clock, SwarmHandle swarm, NodeStore store, OwnRecordGuard ownRecords, CoreOutputExecutor executor,
    DaemonOptions options) : BackgroundLoop
{
    private const int MaxInputsPerBatch = 256;
    private const long ScoreSaveIntervalMs = 60_000, LagCheckIntervalMs = 1_000;

    // Maximum age of the core's state, in ticks, before a query forces a new tick.
    private const int MaxAgeTicks = 10;

    private long _scoresSavedMs, _tickedMs, _processedMs = clock.Now.MonotonicMs;
    private bool _hasRecovered, _hasUnpublishedHoldings;
    private CoreInput.CapacityChanged? _space;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        ownRecords.Restore();
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await using var tick = new EventLoopTimer(clock, swarm, new CoreInput.Tick());
        await using var broadcast = new EventLoopTimer(clock, swarm, new CoreInput.BroadcastDue());
        await await Task.WhenAny(MonitorLagAsync(stopping), RunLoopAsync(tick, broadcast, stopping));
    }

    /// <summary>
    /// Tells the core when timers or its input queue run late, so that peers are not penalised for responses that this
    /// node was slow to read.
    /// </summary>
    private async Task MonitorLagAsync(CancellationToken stopping)
    {
        while (true)
        {
            ReportLag(await clock.MeasurePollLagMsAsync(TimeSpan.FromMilliseconds(LagCheckIntervalMs), stopping));
            var atMs = clock.Now.MonotonicMs;
            swarm.PostMarker(() => ReportLag(clock.Now.MonotonicMs - atMs));
        }
    }

    private void ReportLag(long lateMs)
    {
        if (lateMs >= Math.Max(TimingProfile.Real.LagMs, options.Test.ToleratedDelayMs))
            swarm.Post(new CoreInput.EventLoopLagged(lateMs));
    }

    private async Task RunLoopAsync(EventLoopTimer tick, EventLoopTimer broadcast, CancellationToken stopping)
    {
        SwarmCore? core = null;
        while (await swarm.Reader.WaitToReadAsync(stopping))
        {
            core = ProcessBatch(core);
            if (core is null) continue;
            broadcast.Set(core.NextBroadcastMs);
            var regularMs = Math.Max(core.NextWakeMs, _tickedMs + GetTickMs(core));
            tick.Set(Math.Min(regularMs, core.NextExtraPassMs));
        }
    }

    /// <summary>
    /// Returns the minimum interval between timer ticks. Uses the fastest timing profile until the network rules, which
    /// set the profile, are known.
    /// </summary>
    private static long GetTickMs(SwarmCore core) => (core.Charter?.Policy.Timings ?? TimingProfile.Drill).TickMs;

    private SwarmCore? ProcessBatch(SwarmCore? core)
    {
        List<CoreOutput> outputs = [];
        List<Action> after = [];
        // The lag monitor posts at each poll. After a sleep the core must hear of the gap before it judges any peer.
        var gap = new CoreInput.EventLoopLagged(clock.Now.MonotonicMs - _processedMs);
        _processedMs += gap.Ms;
        if (gap.IsSleep && core is not null) outputs.AddRange(core.Handle(gap, clock.Now));
        for (var i = 0; i < MaxInputsPerBatch && swarm.Reader.TryRead(out var work); i++)
            core = Process(work, core, outputs, after);
        if (outputs.Count > 0) Persist(outputs);
        // Before any output or query completes, so that whoever it wakes sees the new state.
        swarm.Current = core?.Status;
        if (outputs.Any(ChangesCatalogue)) swarm.CatalogueVersion++;
        foreach (var output in outputs) executor.Execute(output);
        foreach (var done in after) done();
        SaveScores(core);
        return core;
    }

    private SwarmCore? Process(
        SwarmHandle.WorkItem work, SwarmCore? core, List<CoreOutput> outputs, List<Action> after)
    {
        switch (work)
        {
            case SwarmHandle.InputItem { Value: CoreInput.SessionOpened opened } when core is null:
                executor.Execute(new CoreOutput.CloseSessionRequest(opened.Session, "this node belongs to no network"));
                break;
            case SwarmHandle.InputItem input:
                if (input.Value is CoreInput.RecordPublishRequested own) ownRecords.AddAuthor(own.Record.Author);
                if (core is not null && IsChanged(input.Value)) outputs.AddRange(core.Handle(input.Value, clock.Now));
                if (input.Value is CoreInput.Tick)
                    (_tickedMs, _hasUnpublishedHoldings) = (clock.Now.MonotonicMs, false);
                // After recovery, a single tick publishes all models found at startup, whose stored holdings may have
                // expired.
                _hasRecovered |= input.Value is CoreInput.StartupLoadCompleted;
                _hasUnpublishedHoldings |= _hasRecovered && input.Value
                    is CoreInput.HeldSlicesReported { Slices.IsEmpty: false } or CoreInput.StartupLoadCompleted;
                input.Handled?.Invoke();
                break;
            case SwarmHandle.CallbackItem marker:
                marker.Reached();
                break;
            case SwarmHandle.QueryItem query:
                if (core is not null) outputs.AddRange(CatchUp(core));
                var seen = core;
                after.Add(() => query.Run(seen));
                break;
            case SwarmHandle.StartStateMachineItem begin:
                _space = null;
                foreach (var input in begin.First) outputs.AddRange(begin.Core.Handle(input, clock.Now));
                after.Add(() => swarm.CatalogueVersion++);
                after.Add(begin.Done.SetResult);
                return begin.Core;
            case SwarmHandle.StopStateMachineItem end:
                foreach (var record in core is null ? [] : end.LastRecords(core))
                    outputs.AddRange(core!.Handle(new CoreInput.RecordPublishRequested(record), clock.Now));
                after.Add(end.Done.SetResult);
                return null;
        }
        return core;
    }

    private static bool ChangesCatalogue(CoreOutput output) =>
        output is CoreOutput.SaveRecordRequest save
        && save.Record.Kind is RecordKind.Charter or RecordKind.Entry or RecordKind.Commit or RecordKind.Refusal;

    /// <summary>
    /// Returns false for a free-space report that equals the previous one. These arrive every second and would keep the
    /// state machine awake.
    /// </summary>
    private bool IsChanged(CoreInput input)
    {
        if (input is not CoreInput.CapacityChanged space) return true;
        var isOld = _space is { } last && (space.AvailableByModel == last.AvailableByModel
                || space.AvailableByModel.SequenceEqual(last.AvailableByModel))
            && space.Reserved is { } reserved && last.Reserved is { } before && reserved.SequenceEqual(before)
            && space with { AvailableByModel = last.AvailableByModel, Reserved = before } == last;
        _space = space;
        return !isOld;
    }

    /// <summary>
    /// Ticks the state machine before a query if the answer would otherwise be stale: its clock advances only with
    /// inputs, and it publishes newly stored replicas only on a tick.
    /// </summary>
    private IReadOnlyList<CoreOutput> CatchUp(SwarmCore core)
    {
        var now = clock.Now;
        if (!_hasUnpublishedHoldings && now.MonotonicMs - core.Now.MonotonicMs < MaxAgeTicks * GetTickMs(core))
            return [];
        (_tickedMs, _hasUnpublishedHoldings) = (now.MonotonicMs, false);
        return core.Handle(new CoreInput.Tick(), now);
    }

    /// <summary>
    /// Saves the reputation scores of misbehaving peers once a minute. These scores decay with a half-life of eleven
    /// minutes.
    /// </summary>
    private void SaveScores(SwarmCore? core)
    {
        var now = clock.Now;
        if (core is null || now.MonotonicMs - _scoresSavedMs < ScoreSaveIntervalMs) return;
        _scoresSavedMs = now.MonotonicMs;
        store.Reputation.SaveScores([.. core.BadScores], now.UnixMs);
    }

    /// <summary>
    /// Saves the state machine's record changes to the database. Runs before its other outputs are executed, so that
    /// nothing is sent that a crash could lose.
    /// </summary>
    private void Persist(List<CoreOutput> outputs)
    {
        store.SurplusTimers.Save(
            [.. outputs.OfType<CoreOutput.SaveSurplusTimersRequest>().Select(save => (save.Model, save.SinceMs))]);
        if (outputs.OfType<CoreOutput.SaveHousematesRequest>().LastOrDefault() is { } home)
            store.Values.Housemates.Save(home.Housemates);
        if (outputs.OfType<CoreOutput.SaveTimesRequest>().LastOrDefault() is { } timers)
            store.Values.Times.Save(timers.Times);
        // Claims are short-lived and are made again after a restart, so they are not stored.
        var accepted = outputs.OfType<CoreOutput.SaveRecordRequest>().Select(p => p.Record)
            .Where(r => r.Kind != RecordKind.Claim).ToList();
        var forgotten = outputs.OfType<CoreOutput.DeleteRecordRequest>().Select(f => f.Record)
            .Where(r => r.Kind != RecordKind.Claim).ToList();
        if (forgotten.Count > 0) store.Records.Delete(forgotten.Select(r => StoredRecord.FromRecord(r).Key));
        if (accepted.Count > 0) store.Records.Upsert(accepted.Select(StoredRecord.FromRecord));
        if (accepted.FindLast(r => r.Kind == RecordKind.Charter) is { } charter)
            store.Membership.SaveCharter(charter.Bytes);
        var peers = accepted.Where(r => r.Kind == RecordKind.Node).SelectMany(ToKnownPeers).ToList();
        if (peers.Count > 0) store.Peers.Upsert(peers);
        // A node with an unchanged record only renews it, which counts as a heartbeat too.
        var renewed = accepted.Where(r => r.Kind == RecordKind.Renewal).Select(r => r.Author).ToList();
        if (renewed.Count > 0) store.Peers.MarkSeen(renewed, clock.Now.UnixMs);
        store.Reputation.RecordContact(
            accepted.Where(r => r.Kind == RecordKind.Node).Select(r => r.Author).Concat(renewed), clock.Now.UnixMs);
        store.Reputation.RecordReached(
            outputs.OfType<CoreOutput.SavePeerAddressRequest>().Select(r => r.Peer), clock.Now.UnixMs);
        if (outputs.OfType<CoreOutput.AnchorPeersChanged>().LastOrDefault() is { } anchors)
            store.Peers.SaveAnchors(anchors.Anchors);
        store.Audits.Save(outputs.OfType<CoreOutput.SaveAuditHistoryRequest>());
        store.Audits.Save(outputs.OfType<CoreOutput.SaveHolderHistoryRequest>());
        foreach (var ban in outputs.OfType<CoreOutput.BanPeerRequest>())
            store.Reputation.SaveBan(ban.Details, clock.Now);
        ownRecords.Apply(outputs);
    }

    /// <summary>
    /// Extracts a peer's address from its node record. The address is stored even after the record expires, so that
    /// this node can rejoin after a long absence.
    /// </summary>
    private IEnumerable<KnownPeer> ToKnownPeers(Record node) =>
        NodeRecordAddresses.GetGossip(RecordBodyCodec.ReadNode(node))
            .Concat(NodeRecordAddresses.GetIPv6Gossip(RecordBodyCodec.ReadNode(node))).Take(1)
            .Select(address => new KnownPeer(node.Author, address, clock.Now.UnixMs));
}
