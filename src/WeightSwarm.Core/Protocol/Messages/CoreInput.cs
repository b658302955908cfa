using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>An event for <see cref="Swarm.SwarmCore"/>, the protocol state machine, to handle.</summary>
public abstract record CoreInput
{
    private CoreInput()
    {
    }

    /// <summary>A stream was opened and the peer's key is authenticated.</summary>
    public sealed record SessionOpened(SessionId Session, NodeId Peer, bool Outbound, IPEndPoint Remote) : CoreInput
    {
        /// <summary>Null unless the remote address is on this machine's LAN.</summary>
        public LanContact? Lan { get; init; }

        /// <summary>
        /// Whether the stream runs through a relay. It then says nothing about either side's address or reachability,
        /// and <see cref="Remote"/> is 0.0.0.0.
        /// </summary>
        public bool IsRelayed { get; init; }
    }

    /// <summary>A stream was closed by either side.</summary>
    public sealed record SessionClosed(SessionId Session) : CoreInput;

    /// <summary>A frame was received.</summary>
    public sealed record FrameArrived(SessionId Session, V1.Frame Frame) : CoreInput;

    /// <summary>
    /// The I/O layer detected a protocol violation that the protocol state machine cannot see: an invalid frame, an
    /// unrequested answer or a slow reader. <paramref name="Peer"/> and <paramref name="Remote"/> identify the peer if
    /// the stream is gone.
    /// </summary>
    public sealed record ProtocolViolationDetected(
        SessionId Session, NodeId Peer, IPAddress Remote, ProtocolViolation Violation, string Detail) : CoreInput;

    /// <summary>The protocol state machine's event loop ran late by this many milliseconds.</summary>
    public sealed record EventLoopLagged(long Ms) : CoreInput
    {
        /// <summary>Whether the lag is so long that the machine was asleep rather than busy.</summary>
        public bool IsSleep => Ms >= 180_000;
    }

    /// <summary>A <see cref="CoreOutput.DialPeerRequest"/> failed.</summary>
    public sealed record DialFailed(IPEndPoint Address) : CoreInput;

    /// <summary>The result of a <see cref="CoreOutput.DialBackRequest"/>: whether the peer is reachable.</summary>
    public sealed record DialBackEnded(SessionId Session, bool Succeeded, LanContact? Lan = null) : CoreInput;

    /// <summary>Addresses to try first, from an invite or the previous run.</summary>
    public sealed record BootstrapRequested(IReadOnlyList<IPEndPoint> Addresses) : CoreInput
    {
        /// <summary>Whether to dial the addresses immediately, even if earlier dials failed.</summary>
        public bool DialNow { get; init; }

        /// <summary>Outdated IP addresses of a bootstrap peer's host name. They are dropped if unreachable.</summary>
        public IReadOnlyList<IPEndPoint> Replaced { get; init; } = [];
    }

    /// <summary>The interface that carries all traffic has gone down, come up or changed its addresses.</summary>
    public sealed record NetworkInterfaceChanged : CoreInput;

    /// <summary>The daemon is shutting down, and is about to close its streams.</summary>
    public sealed record ShutdownStarted : CoreInput;

    /// <summary>
    /// Untrusted peer addresses from the DHT. Of those that have never responded, at most 32 are kept, and each is
    /// dialled at most twice.
    /// </summary>
    public sealed record AddressesDiscovered(IReadOnlyList<IPEndPoint> Addresses) : CoreInput;

    /// <summary>
    /// Supplies what this node knew about its peers before it restarted. Must be sent before
    /// <see cref="RecordsRestored"/>.
    /// </summary>
    public sealed record SavedPeersLoaded(SavedPeerState Run) : CoreInput;

    /// <summary>Signed records that were saved before the last restart have been loaded.</summary>
    public sealed record RecordsRestored(IReadOnlyList<ReadOnlyMemory<byte>> Envelopes) : CoreInput;

    /// <summary>
    /// Publish a record, such as the network rules or a catalogue entry, that was signed with a key held on this
    /// machine.
    /// </summary>
    public sealed record RecordPublishRequested(Record Record) : CoreInput;

    /// <summary>The information that this node publishes about itself has changed.</summary>
    public sealed record NodeDescriptionChanged(AdvertisedNodeInfo Self) : CoreInput;

    /// <summary>
    /// The node's disk space changed. <paramref name="AvailableBytes"/> is the most that any one donated folder has
    /// left, and <paramref name="FreeBytes"/> is the total that they have left, or 0 while paused.
    /// </summary>
    public sealed record CapacityChanged(long AvailableBytes, long FreeBytes, long DonatedBytes) : CoreInput
    {
        /// <summary>
        /// The available bytes for each model that cannot use all of <see cref="AvailableBytes"/>. It is 0 for a model
        /// served from the user's own files, which are never written, and for one that the user has stopped sharing.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, long> AvailableByModel { get; init; } =
            ImmutableSortedDictionary<Hash256, long>.Empty;

        /// <summary>
        /// The slices, by model id, whose download space is already deducted from the available bytes. A new fetch
        /// appears here only once the daemon has loaded its model. If this is null, every fetch counts as deducted.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, SliceSet>? Reserved { get; init; }

        /// <summary>Whether transfers are paused. A paused node fetches nothing, however much space it has.</summary>
        public bool IsPaused { get; init; }

        /// <summary>The donated space that the owner could free by deleting withdrawn models, in bytes.</summary>
        public long WithdrawnBytes { get; init; }

        /// <summary>Whether a donated folder is unavailable or was deleted.</summary>
        public bool IsDiskMissing { get; init; }
    }

    /// <summary>The complete set of models that can currently be fetched from their download origin.</summary>
    public sealed record UsableOriginsChanged(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>
    /// This node checked whether a model is still at its download origin, and must gossip the result.
    /// </summary>
    public sealed record OriginChecked(Hash256 Model, OriginCheckResult Finding) : CoreInput;

    /// <summary>Every torrent piece of a model slice is verified and flushed to disk.</summary>
    public sealed record SliceVerified(Hash256 Model, int Slice) : CoreInput;

    /// <summary>
    /// Reports slices that are already on disk: stored before the last restart or, if <paramref name="InPlace"/>, in
    /// the user's own files.
    /// </summary>
    public sealed record HeldSlicesReported(Hash256 Model, SliceSet Slices, bool InPlace) : CoreInput;

    /// <summary>
    /// All model slices stored by previous runs have been reported through <see cref="HeldSlicesReported"/>. Any other
    /// slice that those runs advertised is gone.
    /// </summary>
    public sealed record StartupLoadCompleted : CoreInput;

    /// <summary>
    /// Reports whether the daemon still has to search its disks for replicas that its database does not list. Fetches
    /// wait until the search ends, but no longer than the waiting period after startup.
    /// </summary>
    public sealed record ReplicaSearchStateChanged(bool IsPending) : CoreInput;

    /// <summary>Replaces the slices that this node's disks may have, but that are not verified yet.</summary>
    public sealed record UncheckedSlicesChanged(ImmutableSortedDictionary<Hash256, SliceSet?> Slices) : CoreInput;

    /// <summary>A model's stored slices that are on an unavailable volume; empty once the volume is back.</summary>
    public sealed record UnavailableSlicesChanged(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>A model slice stored on this node is no longer known to be intact.</summary>
    public sealed record SliceLost(Hash256 Model, int Slice) : CoreInput;

    /// <summary>This node no longer serves any slice of a model, either from storage or from its trash.</summary>
    public sealed record ModelNoLongerServed(Hash256 Model) : CoreInput;

    /// <summary>A fetch's progress: a percentage, and the parts of the model slice verified on disk.</summary>
    public sealed record SliceFetchProgressed(Hash256 Model, int Slice, int Percent, SliceProgressMap Parts)
        : CoreInput
    {
        /// <summary>
        /// A counter of the bytes received for the whole model. Any change shows that data is arriving, even if too
        /// slowly to complete a piece.
        /// </summary>
        public long ReceivedBytes { get; init; }
    }

    /// <summary>The download for a <see cref="CoreOutput.StartFetchRequest"/> failed.</summary>
    public sealed record FetchFailed(Hash256 Model, int Slice) : CoreInput;

    /// <summary>The complete set of requests to free space in donated folders. Replaces the previous set.</summary>
    public sealed record FreeUpSpaceRequestsChanged(ImmutableArray<FreeUpSpaceRequest> Demands) : CoreInput;

    /// <summary>The complete set of members that this node's owner has blocked.</summary>
    public sealed record BlocksChanged(ImmutableSortedSet<NodeId> Nodes) : CoreInput;

    /// <summary>The owner states that these nodes no longer share a home with this one.</summary>
    public sealed record SeparationRequested(IReadOnlyList<NodeId> Nodes) : CoreInput;

    /// <summary>The user is about to read the plan, so it should reflect the latest changes.</summary>
    public sealed record PlanRequested : CoreInput;

    /// <summary>The complete set of pinned models, which the user wants this node to store in full.</summary>
    public sealed record PinsChanged(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>
    /// The result of a <see cref="CoreOutput.PossessionChallengeRequest"/>. The answer also says whether the holder
    /// plans to delete that replica: <paramref name="TicketMs"/> is the Unix time at which it announced so, or 0.
    /// </summary>
    public sealed record PossessionChallengeEnded(
        NodeId Holder, Hash256 Model, int Slice, Nonce Nonce, StorageChallengeOutcome Outcome, long TicketMs)
        : CoreInput;

    /// <summary>A <see cref="CoreOutput.StartFullProofRequest"/> has ended, successfully or not.</summary>
    public sealed record FullProofEnded(ReplicaKey Copy) : CoreInput;

    /// <summary>An audit challenge ended. <paramref name="Fault"/> describes a bad answer, or is empty.</summary>
    public sealed record AuditEnded(ReplicaKey Copy, Nonce Nonce, StorageChallengeOutcome Outcome, string Fault)
        : CoreInput
    {
        /// <summary>False if the challenge never left this node, for lack of a connection or a local reason.</summary>
        public bool WasSent { get; init; } = true;
    }

    /// <summary>The result of asking another node to prove the download progress that it reported.</summary>
    public sealed record DownloadProofChallengeEnded(ReplicaKey Claim, Nonce Nonce, StorageChallengeOutcome Outcome)
        : CoreInput;

    /// <summary>Audit results saved by the previous run. Must precede the first audit.</summary>
    public sealed record SavedAuditResultsLoaded(IReadOnlyList<KeyValuePair<ReplicaKey, ReplicaAuditHistory>> Saved)
        : CoreInput
    {
        /// <summary>The results for whole nodes.</summary>
        public IReadOnlyList<KeyValuePair<NodeId, HolderAuditHistory>> Holders { get; init; } = [];
    }

    /// <summary>The complete set of a model's slices that are in the trash.</summary>
    public sealed record TrashedSlicesChanged(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>The attached commits to advertise for a model, as encoded for its holding; empty for none.</summary>
    public sealed record HeldCommitsChanged(Hash256 Model, Google.Protobuf.ByteString Report) : CoreInput;

    /// <summary>A delayed broadcast step is due; see <see cref="Swarm.SwarmCore.NextBroadcastMs"/>.</summary>
    public sealed record BroadcastDue : CoreInput;

    /// <summary>The periodic timer fired.</summary>
    public sealed record Tick : CoreInput;
}
