using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>An event for the protocol core to handle.</summary>
public abstract record CoreInput
{
    private CoreInput()
    {
    }

    /// <summary>A stream was opened and the peer's key is authenticated.</summary>
    public sealed record SessionOpened(SessionId Session, NodeId Peer, bool Outbound, IPEndPoint Remote) : CoreInput
    {
        /// <summary>
        /// Whether the peer supports the private-network membership proof. False for a dialled peer that would treat
        /// one as a protocol violation.
        /// </summary>
        public bool PeerAcceptsProof { get; init; } = true;
    }

    /// <summary>A stream was closed by either side.</summary>
    public sealed record SessionClosed(SessionId Session) : CoreInput;

    /// <summary>A frame was received.</summary>
    public sealed record FrameArrived(SessionId Session, V1.Frame Frame) : CoreInput;

    /// <summary>
    /// The I/O layer detected a protocol violation that the core cannot see: an invalid frame, an unrequested answer or
    /// a slow reader. <paramref name="Peer"/> and <paramref name="Remote"/> identify the peer if the stream is gone.
    /// </summary>
    public sealed record ViolationDetected(
        SessionId Session, NodeId Peer, IPAddress Remote, ProtocolViolation Violation, string Detail) : CoreInput;

    /// <summary>The event loop that drives the core ran late by the given number of milliseconds.</summary>
    public sealed record Lagged(long Ms) : CoreInput;

    /// <summary>A dial requested by the core failed.</summary>
    public sealed record DialFailed(IPEndPoint Address) : CoreInput;

    /// <summary>A dial-back requested by the core succeeded or failed.</summary>
    public sealed record DialBackEnded(SessionId Session, bool Succeeded) : CoreInput;

    /// <summary>Addresses to try first, from an invite or the previous run.</summary>
    public sealed record Bootstrap(IReadOnlyList<IPEndPoint> Addresses) : CoreInput;

    /// <summary>
    /// Untrusted addresses from the DHT. At most 32 that have not yet responded are kept, each for two dials.
    /// </summary>
    public sealed record AddressesDiscovered(IReadOnlyList<IPEndPoint> Addresses) : CoreInput;

    /// <summary>Peer state saved by the previous run. Must precede the restored records.</summary>
    public sealed record PeersRestored(SavedPeerState Run) : CoreInput;

    /// <summary>Signed records that were saved before the last restart have been loaded.</summary>
    public sealed record RecordsRestored(IReadOnlyList<ReadOnlyMemory<byte>> Envelopes) : CoreInput;

    /// <summary>
    /// Publish a record, such as a charter or catalogue entry, that was signed with a key held on this machine.
    /// </summary>
    public sealed record Publish(Record Record) : CoreInput;

    /// <summary>The information that this node publishes about itself has changed.</summary>
    public sealed record DescriptionChanged(NodeSelfDescription Self) : CoreInput;

    /// <summary>The space available for another slice changed.</summary>
    public sealed record CapacityChanged(long AvailableBytes, long FreeBytes, long DonatedBytes) : CoreInput
    {
        /// <summary>
        /// Available bytes for each model that is already stored in one donated folder, can grow only there, and so has
        /// less space than the node as a whole; 0 means no space.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, long> AvailableByModel { get; init; } =
            ImmutableSortedDictionary<Hash256, long>.Empty;

        /// <summary>
        /// Slices being fetched whose size has already been subtracted from the available space, by model id; null
        /// means all. A fetch that has just started may be missing, because its model must be opened first.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, SliceSet>? Reserved { get; init; }

        /// <summary>Whether transfers are paused. A paused node takes no slices, however much space it has.</summary>
        public bool IsPaused { get; init; }
    }

    /// <summary>The complete set of models that can currently be downloaded from their origin (source URL).</summary>
    public sealed record OriginsUsable(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>This node checked a model's download URL (origin) and has a result to publish or republish.</summary>
    public sealed record OriginSeen(Hash256 Model, DownloadOriginCheckResult Finding) : CoreInput;

    /// <summary>
    /// A local reader needs a slice. It is fetched without announcing a fetch claim, unless the node's owner has
    /// declined the model.
    /// </summary>
    public sealed record FetchRequested(Entry Entry, int Slice) : CoreInput;

    /// <summary>Every piece of a slice is verified and flushed to disk.</summary>
    public sealed record SliceVerified(Hash256 Model, int Slice) : CoreInput;

    /// <summary>The node holds these slices from an earlier run, or by seeding the user's files in place.</summary>
    public sealed record SlicesHeld(Hash256 Model, SliceSet Slices, bool InPlace) : CoreInput;

    /// <summary>
    /// All slices from previous runs have been reported through <see cref="SlicesHeld"/>. Anything else that those runs
    /// advertised is no longer held.
    /// </summary>
    public sealed record StartupLoadCompleted : CoreInput;

    /// <summary>The held slices of a model that are on an unavailable volume; empty once the volume is back.</summary>
    public sealed record SlicesAway(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>A held slice is no longer known to be intact.</summary>
    public sealed record SliceLost(Hash256 Model, int Slice) : CoreInput;

    /// <summary>This node no longer serves any slice of a model, either from storage or from its trash.</summary>
    public sealed record ModelDropped(Hash256 Model) : CoreInput;

    /// <summary>Progress of a fetch: a percentage, and the parts of the slice that are verified on disk.</summary>
    public sealed record SliceProgress(Hash256 Model, int Slice, int Percent, SliceProgressMap Parts) : CoreInput;

    /// <summary>A fetch failed.</summary>
    public sealed record FetchFailed(Hash256 Model, int Slice) : CoreInput;

    /// <summary>
    /// The complete set of requests to free disk space, caused by the owner or by a volume's state. Replaces the
    /// previous set.
    /// </summary>
    public sealed record ReleaseDemanded(ImmutableArray<SpaceReleaseRequest> Demands) : CoreInput;

    /// <summary>The complete set of models the user is waiting for. This node must learn who holds them.</summary>
    public sealed record ModelsWanted(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>
    /// A proof-of-possession challenge ended. <paramref name="TicketMs"/> is the time at which the holder announced
    /// that it intends to delete the slice itself, as given in its answer; 0 if it has not.
    /// </summary>
    public sealed record ProofEnded(
        NodeId Holder, Hash256 Model, int Slice, Nonce Nonce, ChallengeOutcome Outcome, long TicketMs) : CoreInput;

    /// <summary>An audit challenge ended. <paramref name="Fault"/> describes a bad answer, or is empty.</summary>
    public sealed record AuditEnded(CopyKey Copy, Nonce Nonce, ChallengeOutcome Outcome, string Fault) : CoreInput;

    /// <summary>A timed hash challenge to another holder of a slice ended.</summary>
    public sealed record TimedEnded(CopyKey Copy, Nonce Nonce, TimedHashOutcome Outcome) : CoreInput;

    /// <summary>
    /// A challenge to prove the download progress reported in a fetch claim ended. <paramref name="Fault"/> describes a
    /// bad answer, or is empty.
    /// </summary>
    public sealed record ProgressEnded(CopyKey Claim, Nonce Nonce, ChallengeOutcome Outcome, string Fault) : CoreInput;

    /// <summary>Audit results saved by the previous run. Must precede the first audit.</summary>
    public sealed record AuditsRestored(IReadOnlyList<KeyValuePair<CopyKey, ReplicaAuditHistory>> Saved) : CoreInput;

    /// <summary>The complete set of a model's slices that are in the trash.</summary>
    public sealed record TrashHeld(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>The time that the core gave in <c>NextBroadcastMs</c> has been reached.</summary>
    public sealed record BroadcastDue : CoreInput;

    /// <summary>The periodic timer fired.</summary>
    public sealed record Tick : CoreInput;
}
