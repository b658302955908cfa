using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// One node, without I/O: a frame becomes a gossip input, the records that it brings build the view, the view becomes a
/// plan, the plan becomes fetches, and what they end in becomes records again. The daemon and the simulator drive the
/// same object: one thread calls <see cref="Handle"/>, carries out what it answers and reports back with new inputs.
/// This class only says which part of the node an input, or a tick, is for.
/// </summary>
public sealed class SwarmCore
{
    private readonly SwarmParts _parts;
    private readonly ClockRecovery _clock;
    private readonly RecordIntake _intake;
    private readonly PlanRound _plan;
    private readonly AuditRound _audits;
    private readonly WakeTimes _wake;

    /// <summary>A core that has heard nothing yet.</summary>
    public SwarmCore(CoreParts parts, Instant now)
    {
        _parts = new SwarmParts(parts, now);
        _clock = new ClockRecovery(_parts, parts.Sequence);
        _intake = new RecordIntake(_parts, _clock);
        _plan = new PlanRound(_parts);
        _audits = new AuditRound(_parts);
        _wake = new WakeTimes(_parts, _plan, _audits);
    }

    /// <summary>Handles one input and answers what is to be done, in order.</summary>
    public IReadOnlyList<CoreOutput> Handle(CoreInput input, Instant now)
    {
        _parts.Time.Now = now;
        var wasSet = _clock.Update(now);
        _plan.Note(input);
        _parts.Buckets.Note(input, now);
        Dispatch(input, now);
        _wake.Handled(input, now);
        if (_clock.Recover(now) || wasSet) _wake.RequestTick(now);
        return _parts.Outbox.Drain();
    }

    private void Dispatch(CoreInput input, Instant now)
    {
        var (gossip, replication, pace) = (_parts.Gossip, _parts.Replication, _parts.Records.Pace);
        switch (input)
        {
            case CoreInput.Tick: Tick(now); break;
            case CoreInput.BroadcastDue: gossip.UpdateBroadcast(now); break;

            case CoreInput.SessionOpened opened: gossip.Opened(opened, now); break;
            case CoreInput.SessionClosed closed: gossip.Closed(closed.Session); break;
            case CoreInput.FrameArrived arrived:
                foreach (var news in gossip.Arrived(arrived.Session, arrived.Frame, now)) Take(news, now);
                break;
            case CoreInput.Offended offended: gossip.Offended(offended, now); break;
            case CoreInput.DialFailed failed: gossip.Addresses.DialFailed(failed.Address, now); break;
            case CoreInput.Knocked knocked: gossip.Reachability.Knocked(knocked); break;
            case CoreInput.Found found: gossip.Addresses.Found(found.Addresses, now); break;
            case CoreInput.Bootstrap bootstrap:
                foreach (var address in bootstrap.Addresses) gossip.Addresses.Invited(address, now);
                break;

            case CoreInput.Remembered remembered: Remember(remembered.Run, now); break;
            case CoreInput.Restored restored: _intake.Restore(restored.Envelopes, now); break;
            case CoreInput.AuditsRemembered kept: _audits.Remember(kept); break;
            case CoreInput.TakenUp: _parts.Trust.HasTakenUp = true; break;

            case CoreInput.Publish publish: _parts.Publisher.Publish(publish.Record); break;
            case CoreInput.Described described: Describe(described.Self, now); break;
            case CoreInput.Lagged lagged: _parts.Trust.Lagged(lagged.Ms, now); break;
            case CoreInput.ModelsWanted wanted: _parts.Buckets.Want(wanted.Models); break;
            case CoreInput.OriginsUsable origins: replication.Origins = origins.Models; break;
            case CoreInput.OriginSeen seen:
                _parts.Publisher.Publish(
                    RecordKind.OriginReport, seen.Model.ToArray(), OriginReports.Write(seen.Finding), pace.LeaseTtlMs);
                break;
            case CoreInput.RoomChanged room:
                _parts.Node.RoomChanged(room);
                replication.RoomChanged(room);
                break;

            case CoreInput.SlicesHeld held: replication.SlicesHeld(held.Model, held.Slices, held.InPlace); break;
            case CoreInput.SlicesAway away: replication.SlicesAway(away.Model, away.Slices, pace, now); break;
            case CoreInput.SliceVerified done: replication.SliceVerified(done.Model, done.Slice); break;
            case CoreInput.SliceLost lost: replication.SliceLost(lost.Model, lost.Slice, pace, now); break;
            case CoreInput.ModelDropped dropped: replication.DropModel(dropped.Model, pace, now); break;
            case CoreInput.SliceProgress progress: replication.Progress(progress); break;
            case CoreInput.FetchFailed failed: replication.FetchFailed(failed.Model, failed.Slice, pace, now); break;
            case CoreInput.TrashHeld trash: replication.TrashHeld(trash.Model, trash.Slices); break;

            case CoreInput.ReleaseDemanded demanded: _parts.Releases.Demanded(demanded.Demands); break;
            case CoreInput.ReceiptArrived receipt:
                _parts.Releases.Received(receipt, View, _plan.Circumstances(now), now);
                break;
            case CoreInput.AuditEnded ended: _audits.Ended(ended, now); break;
            case CoreInput.TimedEnded ended: _audits.Ended(ended, now); break;
            case CoreInput.ProgressEnded ended: _parts.Progress.Ended(ended, pace, now); break;
        }
    }

    private void Tick(Instant now)
    {
        _parts.Updater.Expire(now);
        _parts.Gossip.Tick(now);
        _parts.Clones.Update(now);
        Watch(now);
        if (Charter is null) return;
        _parts.Buckets.Update(now);
        _parts.Node.Update(now);
        _parts.Replication.Update(_parts.Records.Pace, _parts.Trust.TakesUp(now), now);
        _parts.Leases.Update(now);
        var planned = _plan.Update(now);
        _audits.Update(planned, now);
    }

    /// <summary>Looks who has fallen silent, as patiently as this node's own health asks for.</summary>
    private void Watch(Instant now)
    {
        _parts.Trust.Listen(now);
        _parts.Replication.Health = _parts.Watch.Health = _parts.Trust.HealthAt(now);
        var mayJudge = !_parts.Trust.IsQuiet(now) && !_parts.Clones.IsCloned(now);
        foreach (var change in _parts.Watch.Update(_parts.Records.Pace, now, mayJudge, _parts.Gossip.Peers.Any()))
            _parts.Publisher.Publish(RecordKind.Observation, change.Subject.Hash.ToArray(), change.Body, change.TtlMs);
        _parts.Trust.Listen(now);
    }

    private void Take(NewRecord news, Instant now)
    {
        _wake.Took(news.Record);
        if (_intake.Take(news, now)) _parts.PublishAgain();
    }

    private void Describe(SelfDescription self, Instant now)
    {
        _parts.Node.Describe(self);
        var port = self.GossipPortFor(IPAddress.Any);
        if (port != _parts.Gossip.Handshake.GossipPort) _parts.Gossip.Reachability.PortChanged(now);
        _parts.Gossip.Handshake.GossipPort = port;
        _parts.Gossip.Handshake.IPv6GossipPort = self.GossipPortFor(IPAddress.IPv6Any);
        _parts.Gossip.Addresses.SpeakIPv6(self.HasIPv6, now);
        _parts.Gossip.Handshake.Version = self.Version;
        (_parts.Replication.Draining, _parts.Replication.Declines) = (self.Draining, new Declines(self.Declines));
    }

    private void Remember(EarlierRun run, Instant now)
    {
        foreach (var (node, since) in run.Known)
            _parts.Views.Members.Census.Knew(node, now.MonotonicMs - Math.Max(0, now.UnixMs - since));
        _parts.Gossip.Addresses.Remember(run.Anchors, run.Reached, now);
        _parts.Gossip.Admission.Remember(run.Bans, run.Scores, now);
    }

    // What follows is for the driver and for people to read; nothing of it changes the core.

    /// <summary>The node.</summary>
    public NodeId Self => _parts.Self;
    /// <summary>The network.</summary>
    public NetworkId Network => _parts.Records.Network;
    /// <summary>The time of the input being handled.</summary>
    public Instant Now => _parts.Time.Now;
    /// <summary>The rules, or null until the charter is known.</summary>
    public Charter? Charter => _parts.Records.Charter;
    /// <summary>The newest view, or null until the charter is known.</summary>
    public SwarmView? View => Charter is null ? null : _parts.View.Get();
    /// <summary>The newest plan.</summary>
    public Plan Plan => _parts.Replication.Plan;

    /// <summary>
    /// When (monotonic) this core wants its next <see cref="CoreInput.Tick"/>; until then a tick would do nothing.
    /// A driver that cannot know reads it after every input and ticks at the first of its moments, one every
    /// <see cref="Pace.TickMs"/>, that is not earlier. One that ticks always loses only time. That the wall clock is
    /// set no core can foresee: it notices with the next input, at the latest with the next probe.
    /// </summary>
    public long NextWakeMs => _wake.NextMs;

    /// <summary>
    /// When (monotonic) this core wants a <see cref="CoreInput.BroadcastDue"/>, at that very moment and not at the
    /// next tick: news that waits at every hop is late. <see cref="long.MaxValue"/> for never. A tick does the same
    /// work when it comes later.
    /// </summary>
    public long NextBroadcastMs => _parts.Gossip.NextBroadcastMs;

    /// <summary>
    /// Whether a tick would do something now. What <see cref="NextWakeMs"/> was for may have been put off by frames
    /// since, as a probe is by that of the peer; then <see cref="NextWakeMs"/> is later now. A driver need not ask.
    /// </summary>
    /// <param name="now">Not before the time of the last input.</param>
    public bool IsDue(Instant now) => _wake.IsDue(now);

    /// <summary>The slices that this node holds.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Held => _parts.Replication.HeldSlices;
    /// <summary>The slices that this node is fetching.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Fetching => _parts.Replication.FetchingSlices;
    /// <summary>What this node has given up and not deleted yet.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Trashed => _parts.Replication.TrashedSlices;
    /// <summary>How every release of this node stands.</summary>
    public ImmutableArray<ReleaseReport> Releases => _parts.Releases.Report(View, Now);
    /// <summary>When this node's pending intent on a slice was announced, Unix milliseconds; 0 for none.</summary>
    public long ReleaseTicketMs(Hash256 model, int slice) => _parts.Releases.TicketOf(model, slice);

    /// <summary>Every live record.</summary>
    public IEnumerable<Record> Records => _parts.Records.Records;
    /// <summary>The live record whose id begins with these eight bytes (big-endian), or null.</summary>
    public Record? RecordOf(ulong shortId) => _parts.Records.FindShort(shortId);
    /// <summary>The owner's rules for models that this node must not store.</summary>
    public Declines Declines => _parts.Replication.Declines;
    /// <summary>The live record in a register, or null.</summary>
    public Record? FindRecord(RecordKey key) => _parts.Records.Find(key);
    /// <summary>Every live record of an author.</summary>
    public IReadOnlyList<Record> ListRecords(NodeId author) => _parts.Records.ListByAuthor(author);
    /// <summary>The signed charter, or null until it is known.</summary>
    public Record? CharterRecord => FindRecord(RecordKey.Of(new NodeId(Network.Hash), RecordKind.Charter, []));
    /// <summary>Every author's entry for a model, withdrawals included.</summary>
    public IReadOnlyList<CuratedEntry> GetEntries(Hash256 model) => [.. _parts.Views.GetEntries(model)];
    /// <summary>The signed entry that catalogues or withdraws a model; null if there is none.</summary>
    public Record? FindEntryRecord(Hash256 model) => _parts.Views.FindDecidingEntry(model) is { } entry
        ? FindRecord(RecordKey.Of(entry.Author, RecordKind.Entry, model.ToArray())) : null;
    /// <summary>The withdrawal of a model; null if the model is catalogued or was never withdrawn.</summary>
    public Withdrawal? FindWithdrawal(Hash256 model) =>
        _parts.Views.FindDecidingEntry(model) is { Entry.Active: false } withdrawn
            ? new Withdrawal(withdrawn.Entry, withdrawn.Author.Hash == Network.Hash && !withdrawn.IsInherited) : null;
    /// <summary>Every live proposal whose model is neither catalogued nor withdrawn since, the oldest first.</summary>
    public IReadOnlyList<Proposal> Proposals =>
    [
        .. ProposalList.Of(Records, View).Where(
            p => !GetEntries(p.Entry.ModelId).Any(e => !e.Entry.Active && e.Dates.ChangedMs > p.ProposedMs)),
    ];
    /// <summary>What each curator has added and may add.</summary>
    public Curation Curation => _parts.Views.Curation;
    /// <summary>The node records by author.</summary>
    public IReadOnlyDictionary<NodeId, V1.Node> Nodes => _parts.Views.Members.Nodes;
    /// <summary>The public key of a node of which a record is known, SubjectPublicKeyInfo (DER); else empty.</summary>
    public ImmutableArray<byte> KeyOf(NodeId node) =>
        _parts.Records.OfAuthor(node) is { } record ? [.. record.PublicKey] : [];
    /// <summary>Since when (monotonic) a node is absent, or null while it is present.</summary>
    public long? AbsentSinceMs(NodeId node) => _parts.View.AbsentSinceMs(node);

    /// <summary>Since when (monotonic) nothing has proved a node alive.</summary>
    public long UnheardSinceMs(NodeId node) => _parts.Liveness.UnheardSinceMs(node);

    /// <summary>Peers with an open stream.</summary>
    public IEnumerable<PeerSession> Peers => _parts.Gossip.Peers;
    /// <summary>Streams that are open, greeted or not.</summary>
    public int SessionCount => _parts.Gossip.SessionCount;
    /// <summary>Peers have tried to dial this node, and none came through.</summary>
    public bool IsHidden => _parts.Gossip.Reachability.IsHidden;
    /// <summary>This node's IPv4 address as peers see it, or null.</summary>
    public IPAddress? PublicIPv4 => _parts.Gossip.Reachability.IPv4.Seen;
    /// <summary>Peers that are refused now.</summary>
    public IEnumerable<Ban> Bans => _parts.Gossip.Admission.Bans(Now);
    /// <summary>Peers with a score below zero, and it.</summary>
    public IEnumerable<(NodeId Peer, int Points)> BadScores => _parts.Gossip.Admission.BadScores(Now);
    /// <summary>What this node thinks of a peer: 0 for nothing, a ban at -40.</summary>
    public int ScoreOf(NodeId peer) => _parts.Gossip.Admission.ScoreOf(peer, Now);
    /// <summary>What all peers did that they must not, since the start.</summary>
    public IReadOnlyDictionary<Offence, long> Offences => _parts.Gossip.Admission.Offences;

    /// <summary>The buckets that this node subscribes to, ascending; null: to all.</summary>
    public IReadOnlyCollection<int>? Buckets => _parts.Buckets.Own;
    /// <summary>The bucket of a model in this network.</summary>
    public int BucketOf(Hash256 model) => _parts.Buckets.Of(model);
    /// <summary>Why this node cannot tell how a model does, in words; null when it can.</summary>
    public string? WhyNotWatched(Hash256 model) => _parts.Buckets.WhyNotWatched(model);

    /// <summary>Too many nodes are gone at once; only the most urgent work is done.</summary>
    public bool StormBreakerOpen => _parts.Replication.StormBreakerOpen;
    /// <summary>Local health, 0 (well) to 8.</summary>
    public int Health => _parts.Trust.HealthAt(Now);
    /// <summary>Why this node doubts itself, in words; null while it does not.</summary>
    public string? WhySick => _parts.Trust.WhySick(Now);
    /// <summary>Why the wall clock is suspect, in words; null while it is not.</summary>
    public string? WhyClockSuspect => _parts.Trust.WhyClockSuspect(Now);
    /// <summary>How far (ms) the clocks of most peers are ahead of the own one, below 0 behind it; 0 while they differ
    /// by no more than clocks may, and just after the own one was set.</summary>
    public long PeersAheadMs => _parts.Clocks.PeersAheadMs(Now, _parts.Records.Pace);
    /// <summary>How far (ms) the clock is behind the stored records while no peer confirms it; else 0.</summary>
    public long ClockBehindStoreMs => _clock.GetBehindMs(Now);
    /// <summary>Whether this node has reconciled with a peer, and so knows about as much as that peer.</summary>
    public bool HasReconciled => _parts.Gossip.HasReconciledBy(Now.MonotonicMs - 2 * _parts.Records.Pace.TickMs);
    /// <summary>Whether the peers heard since the clock was last set agree with it.</summary>
    public bool IsClockConfirmed => _parts.Records.IsClockConfirmed;
    /// <summary>
    /// Whether this node may sign on its own initiative: peers confirm its clock, it has reconciled with one of them,
    /// and the others have had two probe periods to contradict the clock and to deliver what it missed.
    /// </summary>
    public bool IsCaughtUp
    {
        get
        {
            var settledMs = Now.MonotonicMs - 2 * _parts.Records.Pace.ProbeMs;
            return IsClockConfirmed && (_parts.Clocks.JumpedMs ?? settledMs) <= settledMs &&
                _parts.Gossip.HasReconciledBy(settledMs);
        }
    }
    /// <summary>Why this node takes on nothing, in words: another one speaks with its key. Null while none does. It
    /// stands for the lease of a record after the last sign.</summary>
    public string? WhyCloned => _parts.Clones.WhyCloned(Now);

    /// <summary>What this node itself found of each copy that it has audited.</summary>
    public AuditBook Audits => _parts.Audits.Book;
    /// <summary>What timed challenges have shown since the start.</summary>
    public TimedBook TimedHashes => _parts.Timed.Book;
    /// <summary>Challenges of audits since the start, and the leaves that they asked for.</summary>
    public (long Challenges, long Leaves) AuditsAsked => _parts.Audits.Asked;
    /// <summary>Challenges to claimants since the start, and those of them that were answered with a leaf.</summary>
    public (long Challenges, long Shown) ProgressAsked => _parts.Progress.Count;
    /// <summary>Which copies have been audited lately; null until the charter is known.</summary>
    public AuditFreshness? AuditFreshness => View is not { } view ? null
        : new AuditFreshness(view, Audits, auditor => AuditReports.Of(_parts.Records, auditor), Now);
}
