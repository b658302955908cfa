using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// The single thread that drives the core. It passes inputs to the core in order, persists the records that the core
/// accepted, and only then performs the outputs. Nothing else accesses the core.
/// </summary>
internal sealed class SwarmLoop(
    Clock clock, SwarmInbox inbox, NodeStore store, SessionTable sessions, FrameRouter router, FetchQueue fetches,
    ReceiptAsker receipts, AuditAsker audits, TimedAsker timed, ProgressAsker progress, GossipGate gate,
    HostFailure failure)
    : BackgroundLoop(failure)
{
    private const int MaxInputsPerTurn = 256;
    private const long ScoresEveryMs = 60_000;

    // Maximum age of the core's state, in ticks, before a query forces a new tick.
    private const int MaxAge = 10;

    private long _scoresKeptMs, _tickedMs;
    private bool _hasTakenUp, _holdsMore;
    private CoreInput.RoomChanged? _room;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await using var tick = new CoreTimer(clock, inbox, new CoreInput.Tick());
        await using var broadcast = new CoreTimer(clock, inbox, new CoreInput.BroadcastDue());
        var lateness = new LatenessWatch(clock, inbox).RunAsync(stopping);
        await await Task.WhenAny(lateness, TurnAsync(tick, broadcast, stopping));
    }

    private async Task TurnAsync(CoreTimer tick, CoreTimer broadcast, CancellationToken stopping)
    {
        SwarmCore? core = null;
        while (await inbox.Reader.WaitToReadAsync(stopping))
        {
            core = Turn(core);
            if (core is null) continue;
            broadcast.Set(core.NextBroadcastMs);
            tick.Set(Math.Max(core.NextWakeMs, _tickedMs + TickMs(core)));
        }
    }

    /// <summary>
    /// Returns the minimum interval between ticks. Until the charter is known, assumes the fastest profile.
    /// </summary>
    private static long TickMs(SwarmCore core) => (core.Charter?.Policy.Pace ?? Pace.Drill).TickMs;

    private SwarmCore? Turn(SwarmCore? core)
    {
        List<CoreOutput> outputs = [];
        List<Action> after = [];
        for (var i = 0; i < MaxInputsPerTurn && inbox.Reader.TryRead(out var work); i++)
            core = Do(work, core, outputs, after);
        Keep(outputs);
        if (outputs.Any(ChangesCatalogue)) inbox.CatalogueVersion++;
        foreach (var output in outputs) CarryOut(output);
        foreach (var done in after) done();
        KeepScores(core);
        return core;
    }

    private SwarmCore? Do(SwarmInbox.Work work, SwarmCore? core, List<CoreOutput> outputs, List<Action> after)
    {
        switch (work)
        {
            case SwarmInbox.Input { Value: CoreInput.SessionOpened opened } when core is null:
                sessions.Close(opened.Session, "this node belongs to no network");
                break;
            case SwarmInbox.Input input:
                if (core is not null && IsNews(input.Value)) outputs.AddRange(core.Handle(input.Value, clock.Now));
                if (input.Value is CoreInput.Tick) (_tickedMs, _holdsMore) = (clock.Now.MonotonicMs, false);
                // After recovery, a single tick publishes all models found at startup, whose stored holdings may have
                // expired.
                _hasTakenUp |= input.Value is CoreInput.TakenUp;
                _holdsMore |= _hasTakenUp && input.Value is CoreInput.SlicesHeld or CoreInput.TakenUp;
                input.Handled?.Invoke();
                break;
            case SwarmInbox.Marker marker:
                marker.Reached();
                break;
            case SwarmInbox.Question question:
                if (core is not null) outputs.AddRange(CatchUp(core));
                var seen = core;
                after.Add(() => question.Ask(seen));
                break;
            case SwarmInbox.Begin begin:
                _room = null;
                inbox.CatalogueVersion++;
                foreach (var input in begin.First) outputs.AddRange(begin.Core.Handle(input, clock.Now));
                after.Add(begin.Done.SetResult);
                return begin.Core;
            case SwarmInbox.End end:
                foreach (var record in core is null ? [] : end.LastRecords(core))
                    outputs.AddRange(core!.Handle(new CoreInput.Publish(record), clock.Now));
                after.Add(end.Done.SetResult);
                return null;
        }
        return core;
    }

    private static bool ChangesCatalogue(CoreOutput output) =>
        output is CoreOutput.Persist { Record.Kind: RecordKind.Charter or RecordKind.Entry or RecordKind.Refusal };

    /// <summary>
    /// Filters out unchanged free-space reports, which arrive every second, so that the core can sleep.
    /// </summary>
    private bool IsNews(CoreInput input)
    {
        if (input is not CoreInput.RoomChanged room) return true;
        var isOld = _room is { } last && room.ModelRooms.SequenceEqual(last.ModelRooms)
            && room.Reserved is { } reserved && last.Reserved is { } before && reserved.SequenceEqual(before)
            && room with { ModelRooms = last.ModelRooms, Reserved = before } == last;
        _room = room;
        return !isOld;
    }

    /// <summary>
    /// Ticks the core before a query if its state is stale. It knows only the time of its last input, and a newly added
    /// model has no replica in the view until a tick has published the holding.
    /// </summary>
    private IReadOnlyList<CoreOutput> CatchUp(SwarmCore core)
    {
        var now = clock.Now;
        if (!_holdsMore && now.MonotonicMs - core.Now.MonotonicMs < MaxAge * TickMs(core)) return [];
        (_tickedMs, _holdsMore) = (now.MonotonicMs, false);
        return core.Handle(new CoreInput.Tick(), now);
    }

    /// <summary>Saves negative peer scores once a minute. Their half-life is eleven minutes.</summary>
    private void KeepScores(SwarmCore? core)
    {
        var now = clock.Now;
        if (core is null || now.MonotonicMs - _scoresKeptMs < ScoresEveryMs) return;
        _scoresKeptMs = now.MonotonicMs;
        store.Reputation.KeepScores([.. core.BadScores], now.UnixMs);
    }

    /// <summary>
    /// Persists records before any output is performed, so that nothing is sent that a crash could lose.
    /// </summary>
    private void Keep(List<CoreOutput> outputs)
    {
        // Claims are short-lived and are made again after a restart, so they are not stored.
        var kept = outputs.OfType<CoreOutput.Persist>().Select(p => p.Record).Where(r => r.Kind != RecordKind.Claim)
            .ToList();
        var gone = outputs.OfType<CoreOutput.Forget>().Select(f => f.Record).Where(r => r.Kind != RecordKind.Claim)
            .ToList();
        if (gone.Count > 0) store.Records.Delete(gone.Select(RegisterOf));
        if (kept.Count > 0) store.Records.Upsert(kept.Select(r => new StoredRecord(
            RegisterOf(r), r.Seq, r.IssuedMs + r.TtlMs, r.Bytes)));
        if (kept.FindLast(r => r.Kind == RecordKind.Charter) is { } charter)
            store.Membership.SaveCharter(charter.Bytes);
        var peers = kept.Where(r => r.Kind == RecordKind.Node).SelectMany(KnownAt).ToList();
        if (peers.Count > 0) store.Peers.Upsert(peers);
        // A node with an unchanged record only renews it, which counts as a heartbeat too.
        var renewed = kept.Where(r => r.Kind == RecordKind.Renewal).Select(r => r.Author).ToList();
        if (renewed.Count > 0) store.Peers.Seen(renewed, clock.Now.UnixMs);
        store.Reputation.Met(
            kept.Where(r => r.Kind == RecordKind.Node).Select(r => r.Author).Concat(renewed), clock.Now.UnixMs);
        store.Reputation.Reached(outputs.OfType<CoreOutput.PeerReached>().Select(r => r.Peer), clock.Now.UnixMs);
        if (outputs.OfType<CoreOutput.AnchorsChanged>().LastOrDefault() is { } anchors)
            store.Peers.SaveAnchors(anchors.Anchors);
        store.Audits.Save(outputs.OfType<CoreOutput.AuditsKept>());
        foreach (var ban in outputs.OfType<CoreOutput.Ban>()) store.Reputation.Banned(ban.Details, clock.Now);
    }

    /// <summary>
    /// Extracts a peer's address, which is kept beyond the lease so that this node can rejoin after a long absence.
    /// </summary>
    private IEnumerable<KnownPeer> KnownAt(Record node) =>
        NodeAddresses.ForAll(RecordBodies.Node(node)).Concat(NodeAddresses.ForIPv6(RecordBodies.Node(node))).Take(1)
            .Select(address => new KnownPeer(node.Author, address, clock.Now.UnixMs));

    private static RecordRegister RegisterOf(Record record) =>
        new(record.Author, (uint)record.Kind, record.Subject.ToArray());

    private void CarryOut(CoreOutput output)
    {
        switch (output)
        {
            case CoreOutput.Send send: sessions.Send(send.Session, send.Frame); break;
            case CoreOutput.Dial dial: sessions.Dial(dial.Address, dial.Peer); break;
            case CoreOutput.Knock knock: sessions.Knock(knock); break;
            case CoreOutput.Close close: sessions.Close(close.Session, close.Reason); break;
            case CoreOutput.Ban ban: gate.Put(ban.Details); break;
            case CoreOutput.Content content: router.Route(content.Session, content.Frame); break;
            case CoreOutput.StartFetch start: fetches.Start(start.Model, start.Slice); break;
            case CoreOutput.StopFetch stop: fetches.Stop(stop.Model, stop.Slice); break;
            case CoreOutput.AskReceipt ask: receipts.Ask(ask); break;
            case CoreOutput.AskAudit ask: audits.Ask(ask); break;
            case CoreOutput.AskTimed ask: timed.Ask(ask); break;
            case CoreOutput.AskProgress ask: progress.Ask(ask); break;
            case CoreOutput.MoveToTrash release: fetches.MoveToTrash(release); break;
        }
    }
}
