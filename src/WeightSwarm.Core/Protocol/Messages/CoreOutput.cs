using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>
/// An action that <see cref="Swarm.SwarmCore"/>, the protocol state machine, asks the I/O layer to perform.
/// </summary>
public abstract record CoreOutput
{
    private CoreOutput()
    {
    }

    /// <summary>Send a frame.</summary>
    public sealed record SendFrameRequest(SessionId Session, V1.Frame Frame) : CoreOutput;

    /// <summary>Open a stream. <paramref name="Peer"/> is the expected node, or null to accept any.</summary>
    public sealed record DialPeerRequest(IPEndPoint Address, NodeId? Peer) : CoreOutput;

    /// <summary>
    /// Test whether a peer that dialled in is reachable at its advertised port, and report the result as
    /// <see cref="CoreInput.DialBackEnded"/>.
    /// </summary>
    public sealed record DialBackRequest(SessionId Session, NodeId Peer, IPEndPoint Address) : CoreOutput;

    /// <summary>Close a stream and send the reason to the peer.</summary>
    public sealed record CloseSessionRequest(SessionId Session, string Reason) : CoreOutput;

    /// <summary>
    /// Enforce a ban: reject the peer's connections early. If the ban covers its IP address, block that too.
    /// </summary>
    public sealed record BanPeerRequest(PeerBan Details) : CoreOutput;

    /// <summary>Save the address of a peer that was dialled successfully.</summary>
    public sealed record SavePeerAddressRequest(RememberedPeer Peer) : CoreOutput;

    /// <summary>Save the anchors: the long-lived neighbours to dial first after a restart.</summary>
    public sealed record AnchorPeersChanged(IReadOnlyList<RememberedPeer> Anchors) : CoreOutput;

    /// <summary>Save a record for the next run.</summary>
    public sealed record SaveRecordRequest(Record Record) : CoreOutput;

    /// <summary>Delete a saved record that has expired.</summary>
    public sealed record DeleteRecordRequest(Record Record) : CoreOutput;

    /// <summary>Fetch a model slice.</summary>
    public sealed record StartFetchRequest(Hash256 Model, int Slice) : CoreOutput;

    /// <summary>
    /// Also fetch these slices of a model, at a low priority. Replaces the previous list, and is repeated after every
    /// planner pass. A failure is not reported.
    /// </summary>
    public sealed record PrefetchRequest(Hash256 Model, SliceSet Slices) : CoreOutput;

    /// <summary>Cancel the fetch of a model slice.</summary>
    public sealed record StopFetchRequest(Hash256 Model, int Slice) : CoreOutput;

    /// <summary>Challenge a node to prove it stores a model slice. The outcome is always reported back.</summary>
    public sealed record PossessionChallengeRequest(
        NodeId Holder, Hash256 Model, int Slice, Nonce Nonce, long TimeoutMs)
        : CoreOutput
    {
        /// <summary>Whether the proof counts only if the node has recently proved every piece of the slice.</summary>
        public bool NeedsEveryPiece { get; init; }
    }

    /// <summary>Have a node prove every piece of a slice, which may take minutes. Its end is reported.</summary>
    public sealed record StartFullProofRequest(ReplicaKey Copy) : CoreOutput;

    /// <summary>
    /// Challenge a node to prove that it stores 1 to <see cref="ChallengeLeafSelector.MaxLeaves"/> Merkle
    /// leaves, selected by the nonce. The outcome is always reported back.
    /// </summary>
    public sealed record AuditChallengeRequest(ReplicaKey Copy, Nonce Nonce, int Leaves, long TimeoutMs) : CoreOutput;

    /// <summary>
    /// Ask a node that is fetching a model slice for one block and its Merkle proof. The nonce selects the block from
    /// the parts that the node reported as downloaded. Always reply with
    /// <see cref="CoreInput.DownloadProofChallengeEnded"/>.
    /// </summary>
    public sealed record DownloadProofChallengeRequest(
        ReplicaKey Claim, Nonce Nonce, SliceProgressMap Parts, long TimeoutMs)
        : CoreOutput;

    /// <summary>Save the audit results for a replica, or delete them if null.</summary>
    public sealed record SaveAuditHistoryRequest(ReplicaKey Copy, ReplicaAuditHistory? Audits) : CoreOutput;

    /// <summary>Save the audit results for a whole node, or delete them if null.</summary>
    public sealed record SaveHolderHistoryRequest(NodeId Holder, HolderAuditHistory? History) : CoreOutput;

    /// <summary>
    /// Move a slice that is no longer advertised to the trash. <c>CopiesLeft</c> counts the replicas that other nodes
    /// proved. If <c>Unproven</c>, <see cref="FreeUpSpaceRequest.DeadlineUnixMs"/> passed without enough proofs, and
    /// the count is only this node's estimate.
    /// </summary>
    public sealed record TrashSliceRequest(
        Hash256 Model, int Slice, ReleaseReason Reason, int CopiesLeft, bool Unproven) : CoreOutput;

    /// <summary>Replace the saved <see cref="SavedPeerState.Housemates"/>.</summary>
    public sealed record SaveHousematesRequest(ImmutableArray<Housemate> Housemates) : CoreOutput;

    /// <summary>Replaces the stored timers, before any frame is sent.</summary>
    public sealed record SaveTimesRequest(ImmutableArray<SavedTime> Times) : CoreOutput;

    /// <summary>Replace the saved Unix times since which this node's slices of a model have been surplus.</summary>
    public sealed record SaveSurplusTimersRequest(Hash256 Model, ImmutableSortedDictionary<int, long> SinceMs)
        : CoreOutput;

    /// <summary>
    /// Handle a received frame that the protocol state machine does not process itself, such as a request for model
    /// metadata or the answer to a storage challenge.
    /// </summary>
    public sealed record ContentFrameReceived(SessionId Session, V1.Frame Frame) : CoreOutput;
}
