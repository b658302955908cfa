using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// The replication logic of one node, as a state machine without I/O. It builds a view of the network from gossiped
/// records, plans which model slices to fetch, and publishes the results as new records. The daemon and the simulator
/// drive it in the same way: one thread calls <see cref="Handle"/>, performs the returned outputs and reports the
/// results as new inputs. This class only routes inputs and ticks to the components.
/// </summary>
public sealed class SwarmCore
{
    private readonly SwarmComponents _parts;
    private readonly WallClockErrorRecovery _clock;
    private readonly IncomingRecordHandler _incoming;
    private readonly PlanningScheduler _plan;
    private readonly AuditCoordinator _audits;
    private readonly TickScheduler _ticks;
    private readonly StopNoticePublisher _stopNotice;

    /// <summary>Creates the protocol state machine, with no records yet.</summary>
    public SwarmCore(SwarmCoreDependencies parts, Instant now)
    {
        _parts = new SwarmComponents(parts, now);
        _clock = new WallClockErrorRecovery(_parts, parts.Sequence);
        _incoming = new IncomingRecordHandler(_parts, _clock);
        _plan = new PlanningScheduler(_parts);
        _audits = new AuditCoordinator(_parts);
        _ticks = new TickScheduler(_parts, _plan, _audits);
        _stopNotice = new StopNoticePublisher(_parts);
    }

    /// <summary>Handles one input and returns the outputs to perform, in order.</summary>
    public IReadOnlyList<CoreOutput> Handle(CoreInput input, Instant now)
    {
        _parts.Time.Now = now;
        var wasSet = _clock.Update(now);
        _plan.OnInput(input);
        Dispatch(input, now);
        _parts.Locations.OnInputHandled(input, now);
        _ticks.OnInputHandled(input, now);
        if (_clock.Recover(now) || wasSet) _ticks.RequestTick(now);
        return _parts.Outbox.Drain();
    }

    private void Dispatch(CoreInput input, Instant now)
    {
        var (gossip, replication, timings) = (_parts.Gossip, _parts.Replication, _parts.Records.Timings);
        switch (input)
        {
            case CoreInput.Tick: Tick(now); break;
            case CoreInput.PlanRequested when Charter is not null && _plan.RequestPass(now): Tick(now); break;
            case CoreInput.BroadcastDue: gossip.UpdateBroadcast(now); break;

            case CoreInput.SessionOpened opened: gossip.OnOpened(opened, now); break;
            case CoreInput.SessionClosed closed: gossip.OnClosed(closed.Session); break;
            case CoreInput.FrameArrived arrived:
                foreach (var received in gossip.OnFrame(arrived.Session, arrived.Frame, now))
                    OnNewRecord(received, now);
                break;
            case CoreInput.ProtocolViolationDetected violation: gossip.OnViolation(violation, now); break;
            case CoreInput.DialFailed failed: gossip.Addresses.OnDialFailed(failed.Address, now); break;
            case CoreInput.DialBackEnded dialBack: gossip.Reachability.OnDialBackEnded(dialBack); break;
            case CoreInput.AddressesDiscovered found: gossip.Addresses.AddDiscovered(found.Addresses, now); break;
            case CoreInput.BootstrapRequested bootstrap: AddBootstrapAddresses(bootstrap, now); break;
            case CoreInput.NetworkInterfaceChanged: gossip.OnInterfaceChanged(); break;

            case CoreInput.ShutdownStarted: _stopNotice.Announce(); break;
            case CoreInput.SavedPeersLoaded remembered: RestoreEarlierRun(remembered.Run, now); break;
            case CoreInput.RecordsRestored restored: _incoming.Restore(restored.Envelopes, now); break;
            case CoreInput.SavedAuditResultsLoaded kept: _audits.Restore(kept); break;
            case CoreInput.StartupLoadCompleted: _parts.Health.HasRecovered = true; break;
            case CoreInput.ReplicaSearchStateChanged search: _parts.FetchGate.IsSearchPending = search.IsPending; break;
            case CoreInput.UncheckedSlicesChanged found:
                _parts.Views.SetUnchecked(found.Slices);
                _parts.OwnDiskCheck.SetModels(found.Slices);
                break;

            case CoreInput.RecordPublishRequested publish:
                _parts.Publisher.Publish(publish.Record);
                _parts.OwnDiskCheck.OnRecord(publish.Record);
                break;
            case CoreInput.NodeDescriptionChanged described: ApplyDescription(described.Self, now); break;
            case CoreInput.EventLoopLagged lagged:
                _parts.Health.OnLagged(lagged, now);
                if (lagged.IsSleep) gossip.OnWokenUp(lagged.Ms, now);
                break;
            case CoreInput.BlocksChanged blocks: _parts.Views.UpdateRoster(blocks.Nodes); break;
            case CoreInput.SeparationRequested separation: _parts.Housemates.Separate(separation.Nodes); break;
            case CoreInput.PinsChanged pins: replication.SetPinned(pins.Models); break;
            case CoreInput.UsableOriginsChanged origins: replication.SetOrigins(origins.Models); break;
            case CoreInput.OriginChecked seen:
                _parts.Publisher.Publish(
                    RecordKind.OriginReport, seen.Model.ToArray(), OriginAvailabilityCodec.Write(seen.Finding),
                    timings.LeaseTtlMs);
                break;
            case CoreInput.CapacityChanged capacity:
                replication.OnFreeSpaceChanged(capacity);
                _parts.Node.SetSpace(replication.OfferedBytes, capacity);
                break;

            case CoreInput.HeldSlicesReported held:
                replication.AddHeldSlices(held.Model, held.Slices, held.InPlace);
                break;
            case CoreInput.UnavailableSlicesChanged away:
                replication.Holdings.SetAway(away.Model, away.Slices, timings, now);
                break;
            case CoreInput.SliceVerified done: replication.OnSliceVerified(done.Model, done.Slice, timings, now); break;
            case CoreInput.SliceLost lost:
                replication.Holdings.RemoveLostSlice(lost.Model, lost.Slice, timings, now);
                break;
            case CoreInput.ModelNoLongerServed gone: replication.Holdings.DropModel(gone.Model, timings, now); break;
            case CoreInput.SliceFetchProgressed progress: replication.OnProgress(progress, timings, now); break;
            case CoreInput.FetchFailed failed:
                replication.OnFetchFailed(failed.Model, failed.Slice, timings, now);
                break;
            case CoreInput.TrashedSlicesChanged trash: replication.Holdings.SetTrash(trash.Model, trash.Slices); break;
            case CoreInput.HeldCommitsChanged commits:
                replication.Holdings.SetCommits(
                    commits.Model, commits.Report, !_parts.Health.HasRecovered, timings, now);
                break;

            case CoreInput.FreeUpSpaceRequestsChanged demanded: _parts.Releases.SetDemands(demanded.Demands); break;
            case CoreInput.PossessionChallengeEnded proof:
                _parts.Releases.OnProofReceived(proof, View, _plan.GetReleaseConditions(now), now);
                break;
            case CoreInput.FullProofEnded ended: _parts.Releases.OnFullProofEnded(ended.Copy); break;
            case CoreInput.AuditEnded ended: _audits.OnEnded(ended, now); break;
            case CoreInput.DownloadProofChallengeEnded ended:
                _parts.Progress.OnChallengeEnded(ended, timings, now);
                break;
        }
    }

    private void Tick(Instant now)
    {
        _parts.Lapsed.Update(now);
        _parts.Gossip.Tick(now);
        // The other node's records may have replaced this node's.
        if (_parts.Clones.Update(now)) _parts.Republish();
        MonitorPeers(now);
        if (Charter is null) return;
        // Peers assume that the record's free space leaves out every earlier claim.
        _parts.Node.SetSpace(_parts.Replication.OfferedBytes, _parts.Replication.Space);
        _parts.Node.Update(now);
        _stopNotice.Update();
        _parts.Locations.Update(now);
        _parts.OwnDiskCheck.Update(now);
        _parts.DiskChecks.Update(now);
        _parts.Replication.Update(_parts.Records.Timings, !_parts.Health.HasRecovered, now);
        _parts.Leases.Update(now);
        _parts.FetchGate.Update(now);
        var planned = _plan.Update(now);
        _audits.Update(planned, now);
    }

    /// <summary>
    /// Detects unresponsive peers and publishes reports on them. Timeouts grow while this node is itself slow.
    /// </summary>
    private void MonitorPeers(Instant now)
    {
        _parts.Health.UpdateReach(now);
        _parts.Replication.Health = _parts.Detector.Health = _parts.Health.GetHealth(now);
        var mayReport = !_parts.Health.IsQuiet(now) && !_parts.Clones.IsCloned(now);
        var changes = _parts.Detector.Update(_parts.Records.Timings, now, mayReport, _parts.Gossip.Peers.Any());
        foreach (var change in changes)
            _parts.Publisher.Publish(RecordKind.Observation, change.Subject.Hash.ToArray(), change.Body, change.TtlMs);
        _parts.Health.UpdateReach(now);
    }

    private void OnNewRecord(NewlyAcceptedRecord received, Instant now)
    {
        _ticks.OnRecord(received.Record);
        _plan.OnRecord(received.Record, now);
        _parts.FetchGate.OnRecord(received.Record, now);
        _parts.Holders.OnRecord(received.Record);
        if (_incoming.Apply(received, now)) _parts.Republish();
    }

    private void ApplyDescription(AdvertisedNodeInfo self, Instant now)
    {
        _parts.Node.SetDescription(self);
        _parts.Housemates.LanPort = self.LanEndpoints.FirstOrDefault().GossipPort;
        _parts.Housemates.LanAddresses = self.LanAddresses;
        var port = self.GetGossipPort(IPAddress.Any);
        if (port != _parts.Gossip.Handshake.GossipPort) _parts.Gossip.Reachability.OnPortChanged(now);
        _parts.Gossip.Handshake.GossipPort = port;
        _parts.Gossip.Handshake.IPv6GossipPort = self.GetGossipPort(IPAddress.IPv6Any);
        _parts.Gossip.Addresses.SetIPv6Enabled(self.HasIPv6, now);
        _parts.Gossip.Handshake.Version = self.Version;
        (_parts.Replication.Draining, _parts.Replication.Declines) =
            (self.Draining, new ModelDeclineRuleSet(self.Declines));
    }

    private void AddBootstrapAddresses(CoreInput.BootstrapRequested bootstrap, Instant now)
    {
        foreach (var address in bootstrap.Replaced) _parts.Gossip.Addresses.ForgetIfFailing(address);
        foreach (var address in bootstrap.Addresses)
        {
            _parts.Gossip.Addresses.AddInvited(address, now);
            if (bootstrap.DialNow) _parts.Gossip.DialNow(address, now);
        }
    }

    private void RestoreEarlierRun(SavedPeerState run, Instant now)
    {
        foreach (var (node, since) in run.Known)
            _parts.Views.Members.Admission.RestoreFirstSeen(node, now.MonotonicMs - Math.Max(0, now.UnixMs - since));
        if (run.LocatingSinceMs is { } startMs)
            _parts.Locations.SetStart(now.MonotonicMs - Math.Max(0, now.UnixMs - startMs));
        _parts.Housemates.Restore(run.Housemates);
        _parts.Gossip.Addresses.Remember(run.Anchors, run.Reached, now);
        _parts.Gossip.Admission.Restore(run.Bans, run.Scores, now);
    }

    // The remaining members are read-only queries for the driver and for display.

    /// <summary>The cheap facts, for use on any thread.</summary>
    public SwarmStatus Status => new(this);

    /// <summary>The status and the view, for use on any thread. The catalogue is not copied.</summary>
    public SwarmSnapshot Snapshot => new(this);

    /// <inheritdoc cref="SwarmSnapshot.GetReachability"/>
    public PeerReachability? GetReachability(Instant now) => Snapshot.GetReachability(now);

    internal long AwakeSinceMs => _parts.Health.AwakeSinceMs;

    internal ImmutableSortedDictionary<NodeId, long> Stopped => _parts.Liveness.Stopped;

    /// <summary>This node's id.</summary>
    public NodeId Self => _parts.Self;
    /// <summary>The network id.</summary>
    public NetworkId Network => _parts.Records.Network;
    /// <summary>The time of the input being handled.</summary>
    public Instant Now => _parts.Time.Now;
    /// <summary>The network's signed rules, or null until they have been received.</summary>
    public Charter? Charter => _parts.Records.Charter;
    /// <summary>This node's current view of the network, or null until the network rules have been received.</summary>
    public SwarmView? View => Charter is null ? null : _parts.View.Get();
    /// <summary>The planner's latest decisions about which model slices to fetch and keep.</summary>
    public ReplicationPlan Plan => _parts.Replication.Plan;

    /// <summary>
    /// The monotonic time of the next <see cref="CoreInput.Tick"/> that is needed. Read it after every input, and tick
    /// at that time rounded up to a multiple of <see cref="TimingProfile.TickMs"/>. Earlier ticks do nothing. A jump of
    /// the wall clock goes unnoticed until the next input, which is at most one ping period away while there are peers.
    /// </summary>
    public long NextWakeMs => _ticks.NextMs;

    /// <summary>
    /// The monotonic time at which a tick would run an extra planner pass; <see cref="long.MaxValue"/> for never. Such
    /// passes have their own rate limit, so this tick need not wait for <see cref="TimingProfile.TickMs"/>.
    /// </summary>
    public long NextExtraPassMs => Charter is null ? long.MaxValue : _plan.GetExtraPassMs(Now);

    /// <summary>
    /// The monotonic time at which to deliver a <see cref="CoreInput.BroadcastDue"/>; <see cref="long.MaxValue"/> for
    /// never. Without it, queued record ids wait for the next tick, which delays a broadcast at every hop.
    /// </summary>
    public long NextBroadcastMs => _parts.Gossip.NextBroadcastMs;

    /// <summary>
    /// Recomputes <see cref="NextWakeMs"/>, which received frames may have postponed, and returns whether it has come.
    /// <paramref name="now"/> must not precede the last input. Calling this is optional; it avoids needless ticks.
    /// </summary>
    public bool IsDue(Instant now) => _ticks.IsDue(now);

    /// <summary>The model slices that this node stores, by model id.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Held => _parts.Replication.HeldSlices;
    /// <summary>The model slices that this node is fetching, by model id.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Fetching => _parts.Replication.FetchingSlices;
    /// <summary>The model slices in this node's trash that are not yet deleted, by model id.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> Trashed => _parts.Replication.Holdings.TrashedSlices;
    /// <summary>The status of each pending deletion of a local replica.</summary>
    public ImmutableArray<ReleaseStatus> Releases => _parts.Releases.GetStatuses(View, Now);
    /// <summary>Returns the Unix time at which this node announced a pending deletion of a slice, or 0.</summary>
    public long GetReleaseTicketMs(Hash256 model, int slice) => _parts.Releases.GetTicketMs(model, slice);
    /// <inheritdoc cref="SwarmViewBuilder.IsHandingOver"/>
    public bool IsHandingOver(ReplicaKey copy) => _parts.Views.IsHandingOver(copy);

    /// <summary>All unexpired records known to this node. Sorts them on every call.</summary>
    public IEnumerable<Record> Records => _parts.Records.Records;
    /// <summary>Returns the live record whose id starts with the given eight bytes (big-endian), or null.</summary>
    public Record? FindRecordByShortId(ulong shortId) => _parts.Records.FindShort(shortId);
    /// <summary>The pinned models: those that the owner wants this node to store in full.</summary>
    public ImmutableSortedSet<Hash256> Pinned => _parts.Replication.Pinned;
    /// <summary>The owner's rules for models that this node must not store.</summary>
    public ModelDeclineRuleSet Declines => _parts.Replication.Declines;
    /// <summary>Returns the current unexpired record with the given key, or null.</summary>
    public Record? FindRecord(RecordKey key) => _parts.Records.Find(key);
    /// <summary>Returns all live records of an author.</summary>
    public IReadOnlyList<Record> ListRecords(NodeId author) => _parts.Records.ListByAuthor(author);
    /// <summary>Returns the live records that match, ordered by author, kind and subject.</summary>
    public IReadOnlyList<Record> ListRecords(Func<Record, bool> matches) => _parts.Records.List(matches);
    /// <summary>Returns every author's catalogue entry for a model, including those that withdraw it.</summary>
    public IReadOnlyList<AuthoredCatalogueEntry> GetEntries(Hash256 model) => [.. _parts.Views.GetEntries(model)];
    internal SignedCommits GetCommits(Hash256 model) => _parts.Views.GetCommits(model);
    /// <inheritdoc cref="SignedCommits.ListDeletable"/>
    public CommitList ListDeletableCommits(Hash256 model) => GetCommits(model).ListDeletable();
    /// <summary>Returns the signed record that adds a model to the catalogue or withdraws it, or null.</summary>
    public Record? FindEntryRecord(Hash256 model) => _parts.Views.FindDecidingEntry(model) is { } entry
        ? FindRecord(RecordKey.Create(entry.Author, RecordKind.Entry, model.ToArray())) : null;
    /// <summary>Lists the entries of the models that are currently withdrawn.</summary>
    public IReadOnlyList<CatalogueEntry> ListWithdrawn() => [.. _parts.Views.ListWithdrawals().Select(w => w.Entry)];
    /// <summary>Returns a model's withdrawal from the catalogue; null if it is not currently withdrawn.</summary>
    public ModelWithdrawal? FindWithdrawal(Hash256 model) => _parts.Views.FindWithdrawal(model);
    /// <summary>Lists the withdrawals that are in effect.</summary>
    public IReadOnlyList<ModelWithdrawal> ListWithdrawals() => [.. _parts.Views.ListWithdrawals()];
    /// <summary>
    /// Pending proposals of models and commits, oldest first. Excludes what is already listed, models that were
    /// withdrawn after being proposed, and proposals of blocked members.
    /// </summary>
    public IReadOnlyList<CatalogueProposal> Proposals =>
    [
        .. CatalogueProposalListBuilder.Build(_parts.Records, View).Where(p => !Roster.IsBlocked(p.Proposer)).Where(
            p => p.AddsOnlyCommits
                || !GetEntries(p.Entry.ModelId).Any(e => !e.Entry.Active && e.Dates.ChangedMs > p.ProposedMs)),
    ];
    /// <summary>The models that each curator (a key allowed to add models) has added, and its quota left.</summary>
    public CuratorStorageBudgetChecker Curation => _parts.Views.Curation;
    /// <summary>Each known node's published description of itself, by node id.</summary>
    public ImmutableSortedDictionary<NodeId, V1.Node> Nodes => _parts.Views.Members.FrozenNodes;
    /// <summary>The names, which may be empty, of the latest nodes that have announced that they left.</summary>
    public ImmutableSortedDictionary<NodeId, string> Departed => _parts.Views.Departed;
    /// <summary>The blocked and the approved members.</summary>
    public MemberRoster Roster => _parts.Views.Members.Roster;

    /// <summary>Returns a view as it would be with other blocks and approvals, without changing anything.</summary>
    public SwarmView WithRoster(SwarmView view, MemberRoster roster) => _parts.Views.Members.WithRoster(view, roster);

    /// <summary>Returns the members that one key has approved or blocked.</summary>
    public MemberList GetMemberList(NodeId author) =>
        MemberList.Read(ListRecords(r => r.Kind == RecordKind.MemberList && r.Author == author), new(Network.Hash));

    /// <summary>The members' locations; empty if the network counts replicas by node.</summary>
    public IReadOnlyDictionary<NodeId, MemberLocation> Locations => _parts.Views.Members.Locations;

    /// <summary>Returns a node's public key as SubjectPublicKeyInfo (DER), or empty if it has no record here.</summary>
    public ImmutableArray<byte> GetPublicKey(NodeId node) =>
        _parts.Records.FindByAuthor(node) is { } record ? [.. record.PublicKey] : [];
    /// <summary>Returns the monotonic time at which a node became unreachable, or null if it is reachable.</summary>
    public long? GetAbsentSinceMs(NodeId node) => _parts.View.GetAbsentSinceMs(node);

    /// <summary>Returns the time (monotonic) since which there has been no evidence that a node is alive.</summary>
    public long GetUnheardSinceMs(NodeId node) => _parts.Liveness.GetSilentSinceMs(node);

    /// <summary>Peers with an open stream.</summary>
    public IEnumerable<ConnectedPeerInfo> Peers => _parts.Gossip.Peers;
    /// <summary>Lists the peers that are connected over this node's own LAN.</summary>
    public IReadOnlyList<NodeId> ListLanPeers() => [.. _parts.Housemates.LanPeers.Select(peer => peer.Peer)];
    /// <summary>Whether a dial of the address, or its handshake, is in progress.</summary>
    public bool IsDialling(IPEndPoint address) => _parts.Gossip.Addresses.Find(address) is { Dialling: true };
    /// <summary>Number of open streams, including those still in the handshake.</summary>
    public int SessionCount => _parts.Gossip.SessionCount;
    /// <summary>Whether this node is behind NAT: peers have tried to dial it and none succeeded.</summary>
    public bool IsBehindNat => _parts.Gossip.Reachability.IsBehindNat;
    /// <summary>Whether a peer has dialled this node successfully at its current address.</summary>
    public bool HasBeenDialled => _parts.Gossip.Reachability is { IPv4.Reached: true } or { IPv6.Reached: true };
    /// <summary>This node's IPv4 address as peers see it, or null.</summary>
    public IPAddress? PublicIPv4 => _parts.Gossip.Reachability.IPv4.ObservedAddress;
    /// <summary>Currently banned peers.</summary>
    public IEnumerable<PeerBan> Bans => _parts.Gossip.Admission.GetActiveBans(Now);
    /// <summary>Peers with a negative reputation score, and their scores.</summary>
    public IEnumerable<(NodeId Peer, int Points)> BadScores => _parts.Gossip.Admission.GetNegativeScores(Now);
    /// <summary>Returns a peer's reputation score: 0 is neutral, and -40 causes a ban.</summary>
    public int GetPeerScore(NodeId peer) => _parts.Gossip.Admission.GetScore(peer, Now);
    /// <summary>Number of protocol violations by all peers since startup, by kind.</summary>
    public IReadOnlyDictionary<ProtocolViolation, long> Violations => _parts.Gossip.Admission.Violations;

    /// <summary>Whether the circuit breaker for mass outages is open, so that only urgent repairs run.</summary>
    public bool CircuitBreakerOpen => _parts.Replication.CircuitBreakerOpen;
    /// <summary>
    /// Explains why this node is too slow or poorly connected to tell who is offline; null if it is not.
    /// </summary>
    public string? DegradedReason => _parts.Health.ExplainDegraded(Now);
    /// <summary>Explains why the wall clock may be wrong; null if there is no sign of that.</summary>
    public string? ClockSuspectReason => _parts.Health.ExplainClockSuspect(Now);
    /// <summary>
    /// How far most peers' clocks are ahead of this node's; negative if they are behind. It is 0 within the accepted
    /// skew, and just after the local clock was set.
    /// </summary>
    public long PeersAheadMs => _parts.Clocks.GetPeersAheadMs(Now, _parts.Records.Timings);
    /// <summary>
    /// How many milliseconds this node's wall clock is behind the timestamps of its stored records. It is 0 if the
    /// clock is not behind, or if peers confirm the clock.
    /// </summary>
    public long ClockBehindStoreMs => _clock.GetBehindMs(Now);
    /// <summary>Whether this node has synchronised its records with at least one peer.</summary>
    public bool HasReconciled => _parts.Gossip.HasReconciledBy(Now.MonotonicMs - 2 * _parts.Records.Timings.TickMs);
    /// <summary>Whether fetching could start, were it not for the startup scan for replicas on disk.</summary>
    public bool AwaitsFolderSearch =>
        _parts.FetchGate is { IsReconciled: true, IsSearchPending: true } && _parts.Health.IsQuiet(Now);
    /// <summary>Whether peers have confirmed this node's wall clock since it was last set.</summary>
    public bool IsClockConfirmed => _parts.Records.IsClockConfirmed;
    /// <summary>
    /// Whether this node is up to date enough to renew catalogue records automatically. Peers must confirm its clock.
    /// Two ping intervals must have passed since a completed reconciliation and since any clock jump, so that other
    /// peers had time to dispute the clock or send missed records.
    /// </summary>
    public bool IsCaughtUp
    {
        get
        {
            var settledMs = Now.MonotonicMs - 2 * _parts.Records.Timings.ProbeMs;
            return IsClockConfirmed && (_parts.Clocks.JumpedMs ?? settledMs) <= settledMs &&
                _parts.Gossip.HasReconciledBy(settledMs);
        }
    }
    /// <inheritdoc cref="StartupFetchGate.IsSynchronised"/>
    public bool IsSynchronised => _parts.FetchGate.IsSynchronised(Now);

    /// <summary>
    /// Whether this node has all the records of a member that it can expect: it is synchronised with that member, or
    /// with another peer while the member has long been online or has left the network.
    /// </summary>
    public bool HasRecordsOf(NodeId member)
    {
        if (_parts.FetchGate.IsSynchronisedWith(member, Now)) return true;
        if (!IsSynchronised || !IsCaughtUp || _parts.Gossip.HasSessionWith(member)) return false;
        if (!Nodes.ContainsKey(member)) return true;
        var onlineMs = Now.MonotonicMs - Math.Max(AwakeSinceMs, _parts.Liveness.GetUpSinceMs(member));
        return GetAbsentSinceMs(member) is null && onlineMs >= _parts.Records.Timings.OnlineMs;
    }

    /// <summary>A warning that another node is using this node's key, or null.</summary>
    public string? CloneReason => _parts.Clones.DescribeClone(Now);

    /// <summary>The results of this node's audits of other nodes' replicas.</summary>
    public AuditTracker Audits => _parts.Audits.Tracker;
    /// <summary>
    /// Number of audits of other nodes' replicas since startup, and the total number of data blocks (Merkle leaves)
    /// that they requested.
    /// </summary>
    public (long Challenges, long Leaves) AuditsIssued => _parts.Audits.Issued;
    /// <summary>
    /// How often since startup this node asked another to prove its download progress, and how many of the answers were
    /// correct.
    /// </summary>
    public (long Challenges, long Shown) ProgressChallenges => _parts.Progress.Count;
}
