using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Coordinates a node's gossip components, each of which keeps its own state. Components never call back: they return
/// their results (a violation, streams to close, a new record), and this class acts on them. It is deterministic: it
/// queues outputs instead of doing I/O, takes the time as an argument and uses a seeded random generator.
/// </summary>
internal sealed class GossipCoordinator
{
    /// <summary>Maximum duration of a dial: 10 s to connect and another 10 s for the handshake.</summary>
    private const long MaxDialMs = 20_000;

    private readonly GossipServices _services;
    private readonly CoreOutbox _outbox;
    private readonly GossipRecordSet _records;
    private readonly GossipSessionTable _sessions = new();
    private readonly HeartbeatPinger _pinger;
    private readonly PlumtreeBroadcaster _broadcast;
    private readonly GossipNeighbourManager _neighbours;
    private readonly AnchorPeerTracker _anchors;
    private readonly PeerDialler _dialler;
    private readonly RecordSender _sender;
    private readonly AntiEntropy _antiEntropy;
    private readonly GossipSessionSchedule _schedule;
    private long _overlayDueMs;

    public GossipCoordinator(GossipServices services)
    {
        var (self, records, outbox, random, secret, members, _, clocks, timeout) = services;
        (_services, _outbox, _records) = (services, outbox, records);
        Handshake = new Handshake(self, records, outbox);
        Admission = new PeerAdmissionControl(records, _sessions, members, outbox, secret);
        Addresses = new PeerAddressDirectory(self, records, members, outbox, random, secret);
        Reachability = new InboundReachabilityTracker(_sessions, outbox);
        _pinger = new HeartbeatPinger(_sessions, records, timeout, clocks, outbox, random);
        _sender = new RecordSender(records, outbox);
        _broadcast = new PlumtreeBroadcaster(_sessions, records, _sender, outbox);
        _neighbours = new GossipNeighbourManager(_sessions, _broadcast, Admission, records, outbox, random);
        _anchors = new AnchorPeerTracker(_sessions, Admission, outbox);
        _dialler = new PeerDialler(_sessions, Addresses, Admission, _neighbours, members, records);
        var exchange = new ReconciliationExchange(records, _sender, outbox, secret, services.TrustsPeers);
        _antiEntropy = new AntiEntropy(records, _sessions, exchange);
        _schedule = new GossipSessionSchedule(_sessions, records, _pinger, members);
    }

    public Handshake Handshake { get; }
    public PeerAdmissionControl Admission { get; }
    public PeerAddressDirectory Addresses { get; }
    public InboundReachabilityTracker Reachability { get; }

    /// <summary>The peers that have completed the handshake.</summary>
    public IEnumerable<ConnectedPeerInfo> Peers =>
        _sessions.All.Where(s => s.IsEstablished)
            .Select(s => new ConnectedPeerInfo(s.Peer, s.Remote, s.Active, s.RttMs)
            {
                IsOutbound = s.Outbound,
                IsRelayed = s.IsRelayed,
                Lan = s.Lan,
                Session = s.Id,
                MayBeProxied = s.MayBeProxied,
            });

    public int SessionCount => _sessions.Count;

    /// <summary>Whether a stream to the peer has completed the handshake.</summary>
    public bool HasSessionWith(NodeId peer) => _sessions.FindByPeer(peer) is not null;

    /// <summary>Whether an extra reconciliation is scheduled with any peer, ahead of the periodic one.</summary>
    public bool HasEarlyReconciliation => Array.Exists(_sessions.All, static s => s.ReconcileState.RepeatScheduled);

    /// <inheritdoc cref="PlumtreeBroadcaster.NextDueMs"/>
    public long NextBroadcastMs => _broadcast.NextDueMs;

    /// <summary>
    /// Returns the monotonic time of the next periodic gossip work, assuming that no input arrives first. Set
    /// <paramref name="onlyPostponed"/> if no deadline can have moved earlier since the last call; cached deadlines are
    /// then reused. Broadcasts have their own timer.
    /// </summary>
    public long GetNextDueMs(Instant now, bool onlyPostponed = false)
    {
        if (!onlyPostponed || _overlayDueMs <= now.MonotonicMs)
            _overlayDueMs = Math.Min(_neighbours.GetRequestDueMs(), _dialler.GetNextDueMs(now));
        var due = Math.Min(_overlayDueMs, _schedule.GetNextDueMs(now, onlyPostponed));
        return Addresses.HasPeers ? Math.Min(due, _antiEntropy.RandomPeerDueMs) : due;
    }

    public void OnOpened(CoreInput.SessionOpened input, Instant now)
    {
        if (input.Outbound) Addresses.OnConnected(input.Remote, input.Peer);
        if (input.Outbound && input.Peer == _services.Self) Addresses.MarkOwn(input.Remote);
        if (GetRejectionReason(input, now) is { } reason)
        {
            if (input.Outbound) Addresses.OnDialFailed(input.Remote, now);
            _outbox.Close(input.Session, reason);
            return;
        }
        Handshake.Start(_sessions.Add(input, now));
    }

    /// <inheritdoc cref="PeerDialler.DialNow"/>
    public void DialNow(IPEndPoint address, Instant now) => _dialler.DialNow(address, now);

    /// <summary>Handles a change of network interface: closes all streams and resets the dial backoff.</summary>
    public void OnInterfaceChanged()
    {
        foreach (var session in _sessions.All) Drop(session, "the network interface changed");
        Addresses.ResetBackoff();
    }

    /// <summary>
    /// Closes the streams from before a sleep. Their peers have given up on them, and the frames still waiting in them
    /// would pass for current signs of life and clock readings.
    /// </summary>
    public void OnWokenUp(long sleptMs, Instant now)
    {
        // One sleep may be reported several times, and the streams opened since must survive that.
        foreach (var session in _sessions.All)
            if (session.OpenedMs < now.MonotonicMs - sleptMs / 2)
                Drop(session, "this machine was asleep");
    }

    public void OnClosed(SessionId id)
    {
        if (_sessions.Find(id) is not { } session) return;
        if (_sessions.Remove(session)) _services.Clocks.Forget(session.Peer);
        if (session.Outbound) Addresses.OnClosed(session);
        if (session.Active && session.Tree.Eager) _broadcast.Reroute();
    }

    /// <summary>
    /// Handles a frame and lazily yields its new records; nothing happens until the result is enumerated. The caller
    /// must apply each record before taking the next, whose acceptance may depend on it.
    /// </summary>
    public IEnumerable<NewlyAcceptedRecord> OnFrame(SessionId id, V1.Frame frame, Instant now)
    {
        if (_sessions.Find(id) is not { } session || !Admit(session, frame, now)) yield break;
        session.LastHeardMs = now.MonotonicMs;
        if (session.Liveness is { } liveness) _services.Liveness.OnFrame(liveness, now.MonotonicMs);
        if (frame.KindCase == V1.Frame.KindOneofCase.Push)
            foreach (var record in HandlePush(session, frame.Push, now))
                yield return record;
        else if (Handle(session, frame, now) is { } violation) Penalise(session, violation, now);
        _broadcast.SendAnnouncements(now);
    }

    public void Tick(Instant now)
    {
        var soon = _schedule.GetHorizon(now);
        foreach (var silent in _pinger.Update(now, soon)) Drop(silent, "silent");
        if (_services.Timeout.ToleratedDelayMs > 0) MarkConnectedPeersAlive(now);
        _neighbours.Update(now);
        _dialler.Update(now);
        _anchors.Update();
        foreach (var session in _sessions.All)
            if (_schedule.IsIdle(session, now))
                Drop(session, "idle");
        UpdateBroadcast(now);
        _antiEntropy.Update(now, soon);
        ReconcileWithRandomPeer(now);
    }

    private void MarkConnectedPeersAlive(Instant now)
    {
        foreach (var session in _sessions.All)
            if (session.Liveness is { } liveness)
                _services.Liveness.OnFrame(liveness, now.MonotonicMs);
    }

    /// <summary>Sends queued record ids to peers, and requests records that they announced but never sent.</summary>
    public void UpdateBroadcast(Instant now)
    {
        _broadcast.SendAnnouncements(now);
        _broadcast.GraftMissing(now);
        foreach (var id in _broadcast.TakeBrokenPromises(now))
            if (_sessions.Find(id) is { } session && Admission.CheckBrokenPromise(session, now) is { } violation)
                Penalise(session, violation, now);
    }

    /// <summary>Broadcasts one of this node's own records.</summary>
    public void Publish(Record record, Instant now) => _broadcast.Forward(record, from: null, now);

    /// <summary>
    /// Reconciles after the network rules arrive or change, to get records that were rejected before.
    /// </summary>
    public void OnCharterChanged(Instant now) => _antiEntropy.ReconcileWithAll(now);

    /// <summary>Pings all peers after a clock change, to compare clocks without waiting for the next ping.</summary>
    public void OnClockSet(Instant now) => _pinger.PingAll(now);

    /// <summary>
    /// Reconciles after a clock correction, to resend records that either side rejected because of their timestamps.
    /// </summary>
    public void OnClockCorrected(Instant now)
    {
        // Include non-neighbours, because a wrong clock causes overlay links to be dropped.
        foreach (var session in _sessions.All)
            if (session.IsEstablished)
                session.ReconcileState.RepeatSoon(_records.Timings, now);
    }

    /// <summary>Whether the first reconciliation with a connected peer ended between two monotonic times.</summary>
    public bool HasReconciledBy(long monotonicMs, long notBeforeMs = long.MinValue) => Array.Exists(
        _sessions.All,
        s => s.ReconcileState.FirstCompletedMs is { } atMs && atMs >= notBeforeMs && atMs <= monotonicMs);

    /// <summary>Whether a peer is connected, and the first reconciliation with it ended by a monotonic time.</summary>
    public bool HasReconciledWith(NodeId peer, long monotonicMs) =>
        _sessions.FindByPeer(peer)?.ReconcileState.FirstCompletedMs <= monotonicMs;

    /// <summary>Handles a protocol violation that the I/O layer detected on an open or just-closed stream.</summary>
    public void OnViolation(CoreInput.ProtocolViolationDetected input, Instant now)
    {
        var violation = new ProtocolViolationReport(input.Violation, input.Detail);
        if (_sessions.Find(input.Session) is { } session) Penalise(session, violation, now);
        else Penalise(input.Peer, input.Remote, violation, now);
    }

    private string? GetRejectionReason(CoreInput.SessionOpened input, Instant now)
    {
        if (input.Peer == _services.Self) return "this is my own address";
        if (Admission.GetRejectionReason(input.Peer, input.Remote.Address, now) is { } reason) return reason;
        // With two handshakes in progress, each side could keep a different stream and close the other.
        if (input.Outbound && _sessions.All.Any(
            s => s.Peer == input.Peer && s is { Outbound: true, IsEstablished: false, IsRelayed: false }))
            return "another address of the same node responded first";
        if (input.Outbound || Admission.HasCapacityFor(input.Peer)) return null;
        if (Admission.SelectForEviction() is not { } evicted) return "too many streams";
        Drop(evicted, "evicted in favour of another stream");
        return null;
    }

    private bool Admit(GossipSession session, V1.Frame frame, Instant now)
    {
        ProtocolViolationReport? violation =
            new ProtocolViolationReport(ProtocolViolation.OutOfTurn, "the first frame must be a hello");
        var isInTurn = session.IsEstablished ||
            frame.KindCase is V1.Frame.KindOneofCase.Hello or V1.Frame.KindOneofCase.Close
                or V1.Frame.KindOneofCase.Membership;
        if (isInTurn && Admission.TryAdmit(session, frame, now, out violation)) return true;
        if (violation is { } known) Penalise(session, known, now);
        return false;
    }

    private ProtocolViolationReport? Handle(GossipSession session, V1.Frame frame, Instant now)
    {
        switch (frame.KindCase)
        {
            case V1.Frame.KindOneofCase.Hello: return OnHello(session, frame.Hello, now);
            case V1.Frame.KindOneofCase.Membership: return OnMembership(session, frame.Membership);
            case V1.Frame.KindOneofCase.Neighbour: _neighbours.OnNeighbour(session, frame.Neighbour, now); break;
            case V1.Frame.KindOneofCase.IHave: return _broadcast.OnIHave(session, frame.IHave, now);
            case V1.Frame.KindOneofCase.Graft: return _broadcast.OnGraft(session, frame.Graft, now);
            case V1.Frame.KindOneofCase.Prune: _broadcast.OnPrune(session); break;
            case V1.Frame.KindOneofCase.Ping: _pinger.OnPing(session, frame.Ping, now); break;
            case V1.Frame.KindOneofCase.Pong: _pinger.OnPong(session, frame.Pong, now); break;
            case V1.Frame.KindOneofCase.Reconcile when frame.Reconcile.Scope == 0:
                return _antiEntropy.OnReconcile(session, frame.Reconcile, now);
            case V1.Frame.KindOneofCase.Want: return _sender.OnWant(session, frame.Want, now);
            case V1.Frame.KindOneofCase.ContentGet:
            case V1.Frame.KindOneofCase.ContentPart:
            case V1.Frame.KindOneofCase.Challenge:
            case V1.Frame.KindOneofCase.Call:
            case V1.Frame.KindOneofCase.TunnelOffer:
            case V1.Frame.KindOneofCase.Answer:
                session.UsedMs = now.MonotonicMs;
                _outbox.Add(new CoreOutput.ContentFrameReceived(session.Id, frame));
                break;
            case V1.Frame.KindOneofCase.Reached when !session.IsRelayed:
                Reachability.OnReached(session, frame.Reached);
                break;
            case V1.Frame.KindOneofCase.Close: Drop(session, "the peer closed"); break;
            // Ignore frame kinds from later versions.
            case V1.Frame.KindOneofCase.None: break;
        }
        return null;
    }

    private ProtocolViolationReport? OnMembership(GossipSession session, V1.Membership membership)
    {
        if (session.Outbound || session.IsEstablished || session.ProofReceived)
            return new ProtocolViolationReport(
                ProtocolViolation.OutOfTurn, "a membership proof that is not the dialler's first frame");
        session.ProofReceived = true;
        if (Handshake.IsValid(session, membership)) Handshake.SendHello(session);
        else Drop(session, "another network");
        return null;
    }

    private ProtocolViolationReport? OnHello(GossipSession session, V1.Hello hello, Instant now)
    {
        if (!Handshake.IsOwnNetwork(hello))
        {
            Addresses.Forget(session.Remote);
            Drop(session, "another network");
            return null;
        }
        if (session.IsEstablished) return new ProtocolViolationReport(ProtocolViolation.OutOfTurn, "a second hello");
        if (hello.Protocol < 1)
        {
            Drop(session, $"protocol {hello.Protocol} is not supported");
            return null;
        }
        if (!hello.KeepsCommits)
        {
            Drop(session, "versions before 0.6 are not supported");
            return null;
        }
        Handshake.SendHello(session);
        if (!ResolveDuplicateStream(session)) return null;
        _sessions.MarkEstablished(session);
        if (session.Outbound) Addresses.OnHandshakeCompleted(session, now);
        session.Liveness = _services.Liveness.GetNode(session.Peer);
        _services.Liveness.OnFrame(session.Liveness, now.MonotonicMs);
        if (!session.IsRelayed)
        {
            if (hello.ObservedIp.Length is 4 or 16)
                Reachability.OnAddressObserved(session, new IPAddress(hello.ObservedIp.Span));
            Reachability.OnHandshakeCompleted(session, hello);
        }
        _neighbours.RequestIfWanted(session, now);
        // Only the dialler initiates; one session covers both directions.
        if (session.Outbound) _antiEntropy.ReconcileInTurn(session, now);
        return null;
    }

    /// <summary>
    /// Closes one of two streams to the same peer, and returns whether the new one survives. The new one wins if it
    /// opened at least <see cref="MaxDialMs"/> later: the peer has restarted, or a second node is using its key and
    /// must be detected. Otherwise a direct stream beats a relayed one. Of two in the same direction the newer wins,
    /// and of two in opposite directions, the one that the node with the lower id opened.
    /// </summary>
    private bool ResolveDuplicateStream(GossipSession session)
    {
        if (_sessions.FindByPeer(session.Peer) is not { } other) return true;
        var keepOutbound = _services.Self.CompareTo(session.Peer) < 0;
        var newWins = session.OpenedMs - other.OpenedMs >= MaxDialMs || (session.IsRelayed != other.IsRelayed
            ? other.IsRelayed
            : session.Outbound == other.Outbound || session.Outbound == keepOutbound);
        Drop(newWins ? other : session, "a second stream between the same two nodes");
        return newWins;
    }

    private IEnumerable<NewlyAcceptedRecord> HandlePush(GossipSession session, V1.Push push, Instant now)
    {
        if (ProtocolViolationReport.CheckLength(
            "push", push.Envelopes.Count, PlumtreeBroadcaster.MaxIds) is { } tooLong)
        {
            Penalise(session, tooLong, now);
            yield break;
        }
        foreach (var envelope in push.Envelopes)
        {
            var pushed = PushedRecordResult.Process(envelope.Memory, session, _records, Admission, now);
            if (pushed.Record is { } record)
            {
                _broadcast.OnRecordArrived(record);
                if (pushed.Verdict is null) session.ReconcileState.HasDroppedRecords = true;
                if (pushed.IsNew)
                {
                    if (session.Active) _broadcast.MakeEager(session);
                    yield return new NewlyAcceptedRecord(record, session.Remote.Address);
                    if (_broadcast.IsOldRecord(record, now)) _antiEntropy.OnOldRecord(session, now);
                    if (record.Kind == RecordKind.Entry) _antiEntropy.OnNewEntry(now);
                    // Records from nodes over their address range's limit are not broadcast, only reconciled.
                    if (_services.Members.IsAdmitted(record.Author)) _broadcast.Forward(record, session.Id, now);
                }
                // Duplicates are expected during reconciliation, since another peer may have delivered them first.
                else if (pushed.IsDuplicate && session.Active && !session.ReconcileState.IsOpen)
                    _broadcast.Prune(session, now);
            }
            if (pushed.Report is { } violation) Penalise(session, violation, now);
            if (pushed.Equivocates) PenaliseAuthor(pushed.Record!, now);
            // Skip the rest of the frame if a record caused the stream to close.
            if (_sessions.Find(session.Id) is null) yield break;
        }
    }

    /// <summary>Reconciles with a random member, over an existing stream or a new one.</summary>
    private void ReconcileWithRandomPeer(Instant now)
    {
        if (_antiEntropy.RandomPeerDueMs > now.MonotonicMs || !Addresses.HasPeers) return;
        _neighbours.Rotate(now);
        var peer = Addresses.DrawPeer();
        var open = _sessions.FindByPeer(peer);
        if (open is not null) _antiEntropy.ReconcileInTurn(open, now);
        // A new stream starts with a reconciliation.
        if (open is not null || _dialler.Dial(peer, now)) _antiEntropy.OnRandomPeerReconciled(now);
        else _antiEntropy.OnRandomPeerUnavailable(now);
    }

    private void Drop(GossipSession session, string reason)
    {
        OnClosed(session.Id);
        _outbox.Close(session.Id, reason);
    }

    private void Penalise(GossipSession session, ProtocolViolationReport violation, Instant now)
    {
        if (Penalise(session.Peer, session.Remote.Address, violation, now)) return;
        if (PeerScore.IsInvalid(violation.Violation)) Drop(session, violation.Detail);
        else if (session.Active && !Admission.MayLink(session.Peer, now)) _neighbours.Unlink(session);
    }

    /// <summary>Lowers a peer's score for a protocol violation; returns whether the peer is now banned.</summary>
    private bool Penalise(NodeId peer, IPAddress remote, ProtocolViolationReport violation, Instant now)
    {
        if (Admission.IsBanned(peer, now)) return true;
        if (Admission.Penalise(peer, remote, violation, now) is not { } ban) return false;
        foreach (var session in _sessions.All.Where(s => s.Peer == peer).ToList())
            Drop(session, $"banned for {(ban.UntilMs - now.MonotonicMs) / 1000} s: {ban.Reason}");
        return true;
    }

    /// <summary>Penalises the author, not the forwarder, of two records signed with one sequence number.</summary>
    private void PenaliseAuthor(Record record, Instant now)
    {
        // A node does not ban itself because a clone uses its key.
        if (record.Author == _services.Self) return;
        // Several nodes may hold the founder's key, and number their amendments of an entry alike.
        if (record.IsListing && record.Author.Hash == _records.Network.Hash) return;
        var violation = new ProtocolViolationReport(
            ProtocolViolation.Equivocation, $"two {record.Kind} records with sequence number {record.Seq}");
        if (_sessions.FindByPeer(record.Author) is { } session) Penalise(session, violation, now);
        else Penalise(record.Author, IPAddress.None, violation, now);
    }
}

/// <summary>A newly accepted record and the address of the peer that delivered it.</summary>
internal readonly record struct NewlyAcceptedRecord(Record Record, IPAddress Source);

/// <summary>
/// The dependencies of a node's gossip. <c>Secret</c> is 32 private random bytes; <c>Random</c> is for choices that
/// need not be secret. <c>Timeout</c> applies to silent peers.
/// </summary>
internal sealed record GossipServices(
    NodeId Self, GossipRecordSet Records, CoreOutbox Outbox, SplitMix64 Random, ReadOnlyMemory<byte> Secret,
    IMembershipQueries Members, LivenessState Liveness, ClockMonitor Clocks, PeerSilenceTimeout Timeout)
{
    /// <inheritdoc cref="Swarm.SwarmCoreDependencies.TrustsPeers"/>
    public bool TrustsPeers { get; init; }
}
