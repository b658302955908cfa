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
/// One node's logic, without I/O. Frames carry records, records build the view, the view yields a plan, the plan starts
/// fetches, and their results become records again. The daemon and the simulator drive it in the same way: one thread
/// calls <see cref="Handle"/>, performs the returned outputs and reports the results as new inputs. This class only
/// routes inputs and ticks to the components.
/// </summary>
public sealed class SwarmCore
{
    private readonly SwarmParts _parts;
    private readonly ClockRecovery _clock;
    private readonly RecordIntake _intake;
    private readonly PlanRound _plan;
    private readonly AuditRound _audits;
    private readonly WakeTimes _wake;

    /// <summary>Creates a core without any records.</summary>
    public SwarmCore(CoreParts parts, Instant now)
    {
        _parts = new SwarmParts(parts, now);
        _clock = new ClockRecovery(_parts, parts.Sequence);
        _intake = new RecordIntake(_parts, _clock);
        _plan = new PlanRound(_parts);
        _audits = new AuditRound(_parts);
        _wake = new WakeTimes(_parts, _plan, _audits);
    }

    /// <summary>Handles one input and returns the outputs to perform, in order.</summary>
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

    /// <summary>Detects unresponsive peers, with timeouts scaled by the local health score.</summary>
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

    // The remaining members are read-only queries for the driver and for display.

    /// <summary>This node's id.</summary>
    public NodeId Self => _parts.Self;
    /// <summary>The network id.</summary>
    public NetworkId Network => _parts.Records.Network;
    /// <summary>The time of the input being handled.</summary>
    public Instant Now => _parts.Time.Now;
    /// <summary>The charter, or null until it is known.</summary>
    public Charter? Charter => _parts.Records.Charter;
    /// <summary>The current view, or null until the charter is known.</summary>
    public SwarmView? View => Charter is null ? null : _parts.View.Get();
    /// <summary>The latest plan.</summary>
    public Plan Plan => _parts.Replication.Plan;

    /// <summary>
    /// Time (monotonic) at which the core needs its next <see cref="CoreInput.Tick"/>; an earlier tick would do
    /// nothing. A driver reads it after every input and ticks at the first multiple of <see cref="Pace.TickMs"/> that
    /// is not earlier. Ticking more often only costs time. A change of the wall clock cannot be foreseen: the core
    /// detects it at the next input, and at the next probe at the latest.
    /// </summary>
    public long NextWakeMs => _wake.NextMs;

    /// <summary>
    /// Time (monotonic) at which the core needs a <see cref="CoreInput.BroadcastDue"/>, or <see cref="long.MaxValue"/>
    /// for never. Deliver it on time rather than at the next tick, because the delay adds up at every hop. A later tick
    /// does the same work.
    /// </summary>
    public long NextBroadcastMs => _parts.Gossip.NextBroadcastMs;

    /// <summary>
    /// Whether a tick would do anything now. Frames may have postponed the work behind <see cref="NextWakeMs"/>, as a
    /// peer's probe postpones this node's, in which case <see cref="NextWakeMs"/> moves later. Calling this is
    /// optional.
    /// </summary>
    /// <param name="now">The current time, not earlier than that of the last input.</param>
    public bool IsDue(Instant now) => _wake.IsDue(now);

    /// <summary>The slices that this node holds.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Held => _parts.Replication.HeldSlices;
    /// <summary>The slices that this node is fetching.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Fetching => _parts.Replication.FetchingSlices;
    /// <summary>The slices that this node has released but not yet deleted.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Trashed => _parts.Replication.TrashedSlices;
    /// <summary>The status of each of this node's releases.</summary>
    public ImmutableArray<ReleaseReport> Releases => _parts.Releases.Report(View, Now);
    /// <summary>Returns the issue time of this node's pending intent for a slice in Unix milliseconds, or 0.</summary>
    public long ReleaseTicketMs(Hash256 model, int slice) => _parts.Releases.TicketOf(model, slice);

    /// <summary>Every live record.</summary>
    public IEnumerable<Record> Records => _parts.Records.Records;
    /// <summary>Returns the live record whose id starts with the given eight bytes (big-endian), or null.</summary>
    public Record? RecordOf(ulong shortId) => _parts.Records.FindShort(shortId);
    /// <summary>The owner's rules for models that this node must not store.</summary>
    public Declines Declines => _parts.Replication.Declines;
    /// <summary>Returns the live record in a register, or null.</summary>
    public Record? FindRecord(RecordKey key) => _parts.Records.Find(key);
    /// <summary>Returns all live records of an author.</summary>
    public IReadOnlyList<Record> ListRecords(NodeId author) => _parts.Records.ListByAuthor(author);
    /// <summary>The signed charter, or null until it is known.</summary>
    public Record? CharterRecord => FindRecord(RecordKey.Of(new NodeId(Network.Hash), RecordKind.Charter, []));
    /// <summary>Returns every author's entry for a model, including withdrawals.</summary>
    public IReadOnlyList<CuratedEntry> GetEntries(Hash256 model) => [.. _parts.Views.GetEntries(model)];
    /// <summary>Returns the signed entry that catalogues or withdraws a model, or null.</summary>
    public Record? FindEntryRecord(Hash256 model) => _parts.Views.FindDecidingEntry(model) is { } entry
        ? FindRecord(RecordKey.Of(entry.Author, RecordKind.Entry, model.ToArray())) : null;
    /// <summary>Returns a model's withdrawal, or null if it is catalogued or was never withdrawn.</summary>
    public Withdrawal? FindWithdrawal(Hash256 model) =>
        _parts.Views.FindDecidingEntry(model) is { Entry.Active: false } withdrawn
            ? new Withdrawal(withdrawn.Entry, withdrawn.Author.Hash == Network.Hash && !withdrawn.IsInherited) : null;
    /// <summary>Live proposals whose model is not catalogued and has not been withdrawn since, oldest first.</summary>
    public IReadOnlyList<Proposal> Proposals =>
    [
        .. ProposalList.Of(Records, View).Where(
            p => !GetEntries(p.Entry.ModelId).Any(e => !e.Entry.Active && e.Dates.ChangedMs > p.ProposedMs)),
    ];
    /// <summary>Each curator's additions and remaining budget.</summary>
    public Curation Curation => _parts.Views.Curation;
    /// <summary>The node records by author.</summary>
    public IReadOnlyDictionary<NodeId, V1.Node> Nodes => _parts.Views.Members.Nodes;
    /// <summary>
    /// Returns a node's public key as SubjectPublicKeyInfo (DER), or empty if no record of it is known.
    /// </summary>
    public ImmutableArray<byte> KeyOf(NodeId node) =>
        _parts.Records.OfAuthor(node) is { } record ? [.. record.PublicKey] : [];
    /// <summary>Returns when (monotonic) a node became absent, or null if it is present.</summary>
    public long? AbsentSinceMs(NodeId node) => _parts.View.AbsentSinceMs(node);

    /// <summary>Returns the time (monotonic) since which there has been no evidence that a node is alive.</summary>
    public long UnheardSinceMs(NodeId node) => _parts.Liveness.UnheardSinceMs(node);

    /// <summary>Peers with an open stream.</summary>
    public IEnumerable<PeerSession> Peers => _parts.Gossip.Peers;
    /// <summary>Number of open streams, including those still in the handshake.</summary>
    public int SessionCount => _parts.Gossip.SessionCount;
    /// <summary>Whether this node is behind NAT: peers have tried to dial it and none succeeded.</summary>
    public bool IsHidden => _parts.Gossip.Reachability.IsHidden;
    /// <summary>This node's IPv4 address as peers see it, or null.</summary>
    public IPAddress? PublicIPv4 => _parts.Gossip.Reachability.IPv4.Seen;
    /// <summary>Currently banned peers.</summary>
    public IEnumerable<Ban> Bans => _parts.Gossip.Admission.Bans(Now);
    /// <summary>Peers with a negative score, and their scores.</summary>
    public IEnumerable<(NodeId Peer, int Points)> BadScores => _parts.Gossip.Admission.BadScores(Now);
    /// <summary>Returns a peer's score: 0 is neutral, and -40 causes a ban.</summary>
    public int ScoreOf(NodeId peer) => _parts.Gossip.Admission.ScoreOf(peer, Now);
    /// <summary>Number of protocol violations by all peers since startup, by kind.</summary>
    public IReadOnlyDictionary<Offence, long> Offences => _parts.Gossip.Admission.Offences;

    /// <summary>The buckets that this node subscribes to, ascending, or null for all.</summary>
    public IReadOnlyCollection<int>? Buckets => _parts.Buckets.Own;
    /// <summary>Returns a model's bucket in this network.</summary>
    public int BucketOf(Hash256 model) => _parts.Buckets.Of(model);
    /// <summary>Explains why this node does not know a model's health, or returns null if it does.</summary>
    public string? WhyNotWatched(Hash256 model) => _parts.Buckets.WhyNotWatched(model);

    /// <summary>Whether the circuit breaker for mass outages is open, so that only urgent repairs run.</summary>
    public bool StormBreakerOpen => _parts.Replication.StormBreakerOpen;
    /// <summary>The local health score, from 0 (healthy) to 8.</summary>
    public int Health => _parts.Trust.HealthAt(Now);
    /// <summary>Explains why this node is degraded; null if it is not.</summary>
    public string? WhySick => _parts.Trust.WhySick(Now);
    /// <summary>Explains why the wall clock is suspect; null if it is not.</summary>
    public string? WhyClockSuspect => _parts.Trust.WhyClockSuspect(Now);
    /// <summary>
    /// How far most peers' clocks are ahead of this node's; negative if they are behind. It is 0 within the accepted
    /// skew, and just after the local clock was set.
    /// </summary>
    public long PeersAheadMs => _parts.Clocks.PeersAheadMs(Now, _parts.Records.Pace);
    /// <summary>How far the clock is behind the stored records while no peer confirms it; otherwise 0.</summary>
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
    /// <summary>
    /// Explains that another node is using this node's key; null if none is. The condition lasts for one lease period
    /// after the last evidence.
    /// </summary>
    public string? WhyCloned => _parts.Clones.WhyCloned(Now);

    /// <summary>This node's own audit verdicts.</summary>
    public AuditBook Audits => _parts.Audits.Book;
    /// <summary>Results of timed challenges since startup.</summary>
    public TimedBook TimedHashes => _parts.Timed.Book;
    /// <summary>Number of audit challenges and leaves requested since startup.</summary>
    public (long Challenges, long Leaves) AuditsAsked => _parts.Audits.Asked;
    /// <summary>
    /// Number of progress challenges since startup, and how many were answered with the correct leaf.
    /// </summary>
    public (long Challenges, long Shown) ProgressAsked => _parts.Progress.Count;
    /// <summary>Determines which replicas were audited recently; null until the charter is known.</summary>
    public AuditFreshness? AuditFreshness => View is not { } view ? null
        : new AuditFreshness(view, Audits, auditor => AuditReports.Of(_parts.Records, auditor), Now);
}
