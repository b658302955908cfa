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
/// The one thread that drives the core: it takes inputs in order, lets the core handle them, keeps the records that it
/// accepted, and only then carries out what it asked for. Nothing else ever touches the core.
/// </summary>
internal sealed class SwarmLoop(
    Clock clock, SwarmInbox inbox, NodeStore store, SessionTable sessions, FrameRouter router, FetchQueue fetches,
    ReceiptAsker receipts, AuditAsker audits, TimedAsker timed, ProgressAsker progress, GossipGate gate,
    HostFailure failure)
    : BackgroundLoop(failure)
{
    private const int MaxInputsPerTurn = 256;
    private const long ScoresEveryMs = 60_000;

    // In ticks: so old may be what the core says of the present.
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

    /// <summary>Ticks lie at least so far apart; until the charter says how hurried the network is, it may be in a
    /// hurry.</summary>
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
                // One tick publishes the thousands of models of a start; their stored holdings may have expired.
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

    /// <summary>The room on the disks is looked at every second: as long as it stays the same, the core may
    /// sleep.</summary>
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
    /// Who asks the core sees today's state. It knows the time of its last input only, and may have slept since; and a
    /// model that was just added has no copy in its view until a tick has published the holding.
    /// </summary>
    private IReadOnlyList<CoreOutput> CatchUp(SwarmCore core)
    {
        var now = clock.Now;
        if (!_holdsMore && now.MonotonicMs - core.Now.MonotonicMs < MaxAge * TickMs(core)) return [];
        (_tickedMs, _holdsMore) = (now.MonotonicMs, false);
        return core.Handle(new CoreInput.Tick(), now);
    }

    /// <summary>Every minute, while somebody has a bad score: they fade by half in eleven.</summary>
    private void KeepScores(SwarmCore? core)
    {
        var now = clock.Now;
        if (core is null || now.MonotonicMs - _scoresKeptMs < ScoresEveryMs) return;
        _scoresKeptMs = now.MonotonicMs;
        store.Reputation.KeepScores([.. core.BadScores], now.UnixMs);
    }

    /// <summary>Records first: nothing is told to anybody that a crash would make this node forget.</summary>
    private void Keep(List<CoreOutput> outputs)
    {
        // Claims live for seconds or minutes; a node that restarts makes new ones.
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
        // A node whose record stays what it is only renews it: that is a sign of life as good.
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

    /// <summary>Addresses outlive the leases of the records that named them: after a long absence they lead
    /// back.</summary>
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
