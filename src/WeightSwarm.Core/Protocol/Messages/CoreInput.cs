using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>What happens to a core.</summary>
public abstract record CoreInput
{
    private CoreInput()
    {
    }

    /// <summary>A stream is open and its peer's key is proved.</summary>
    public sealed record SessionOpened(SessionId Session, NodeId Peer, bool Outbound, IPEndPoint Remote) : CoreInput
    {
        /// <summary>False for a dialled peer that would treat a membership proof as a protocol violation.</summary>
        public bool PeerAcceptsProof { get; init; } = true;
    }

    /// <summary>A stream ended, from whichever side.</summary>
    public sealed record SessionClosed(SessionId Session) : CoreInput;

    /// <summary>A frame came in.</summary>
    public sealed record FrameArrived(SessionId Session, V1.Frame Frame) : CoreInput;

    /// <summary>
    /// The driver saw what a core cannot: bytes that are no frame, an answer that nobody asked for, a peer that does
    /// not read. <paramref name="Peer"/> and <paramref name="Remote"/> say whose stream it was if it is gone by now.
    /// </summary>
    public sealed record Offended(
        SessionId Session, NodeId Peer, IPAddress Remote, Offence Offence, string What) : CoreInput;

    /// <summary>The driver came to its own work so many milliseconds late.</summary>
    public sealed record Lagged(long Ms) : CoreInput;

    /// <summary>A dial that the core asked for came to nothing.</summary>
    public sealed record DialFailed(IPEndPoint Address) : CoreInput;

    /// <summary>A peer that the core wanted to have dialled back did answer, or did not.</summary>
    public sealed record Knocked(SessionId Session, bool Answered) : CoreInput;

    /// <summary>Addresses to try first: from an invite or the last run.</summary>
    public sealed record Bootstrap(IReadOnlyList<IPEndPoint> Addresses) : CoreInput;

    /// <summary>Addresses to try that anybody may have made up: from the DHT. At most 32 that have not answered yet
    /// are kept, each for two dials.</summary>
    public sealed record Found(IReadOnlyList<IPEndPoint> Addresses) : CoreInput;

    /// <summary>What an earlier run knew of others; comes before its records.</summary>
    public sealed record Remembered(EarlierRun Run) : CoreInput;

    /// <summary>Records of an earlier run.</summary>
    public sealed record Restored(IReadOnlyList<ReadOnlyMemory<byte>> Envelopes) : CoreInput;

    /// <summary>A record made by a key that this machine holds: a charter, an entry.</summary>
    public sealed record Publish(Record Record) : CoreInput;

    /// <summary>This node's own description changed.</summary>
    public sealed record Described(SelfDescription Self) : CoreInput;

    /// <summary>Another slice may take so many bytes now.</summary>
    public sealed record RoomChanged(long RoomBytes, long FreeBytes, long DonatedBytes) : CoreInput
    {
        /// <summary>
        /// Of these models another slice may take less than that, 0 for nothing: each lies in a donation already, and
        /// grows there alone.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, long> ModelRooms { get; init; } =
            ImmutableSortedDictionary<Hash256, long>.Empty;

        /// <summary>
        /// Slices that are being fetched of which the room is taken off already, by model id; null for all. A fetch
        /// that has just begun may not be among them: its model has to be opened first.
        /// </summary>
        public ImmutableSortedDictionary<Hash256, SliceSet>? Reserved { get; init; }

        /// <summary>Nothing may move on this machine now, so nothing is taken, whatever the room.</summary>
        public bool IsPaused { get; init; }
    }

    /// <summary>These models, and no others, have an origin that can be fetched from now.</summary>
    public sealed record OriginsUsable(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>This node reports what it saw at a model's origin, for the first time or again.</summary>
    public sealed record OriginSeen(Hash256 Model, OriginFinding Finding) : CoreInput;

    /// <summary>Every piece of a slice is verified and on disk, fsynced.</summary>
    public sealed record SliceVerified(Hash256 Model, int Slice) : CoreInput;

    /// <summary>The node holds these slices, from an earlier run or in place.</summary>
    public sealed record SlicesHeld(Hash256 Model, SliceSet Slices, bool InPlace) : CoreInput;

    /// <summary>Of all that earlier runs left, <see cref="SlicesHeld"/> has come: nothing more is there of what they
    /// said.</summary>
    public sealed record TakenUp : CoreInput;

    /// <summary>
    /// Of the held slices of a model, those on a volume that cannot be reached now; none when it is back.
    /// </summary>
    public sealed record SlicesAway(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>A held slice can no longer be vouched for.</summary>
    public sealed record SliceLost(Hash256 Model, int Slice) : CoreInput;

    /// <summary>This node no longer offers any slice of a model, held or in the trash.</summary>
    public sealed record ModelDropped(Hash256 Model) : CoreInput;

    /// <summary>How far a fetch has come: in percent, and which parts of the slice are verified on the disk.</summary>
    public sealed record SliceProgress(Hash256 Model, int Slice, int Percent, PartMap Parts) : CoreInput;

    /// <summary>A fetch came to nothing.</summary>
    public sealed record FetchFailed(Hash256 Model, int Slice) : CoreInput;

    /// <summary>All that owners and volumes ask to have given up now; what is no longer in it may stay.</summary>
    public sealed record ReleaseDemanded(ImmutableArray<ReleaseDemand> Demands) : CoreInput;

    /// <summary>The user waits for these models, and no others: this node must hear who holds them.</summary>
    public sealed record ModelsWanted(ImmutableSortedSet<Hash256> Models) : CoreInput;

    /// <summary>A challenge that the core asked for has ended.</summary>
    /// <param name="Holder">Who was challenged.</param>
    /// <param name="Model">Model id.</param>
    /// <param name="Slice">Which slice.</param>
    /// <param name="Nonce">Of the challenge.</param>
    /// <param name="Outcome">How it ended.</param>
    /// <param name="TicketMs">The holder's own pending intent on the slice, by its answer; 0 for none.</param>
    public sealed record ReceiptArrived(
        NodeId Holder, Hash256 Model, int Slice, Nonce Nonce, ReceiptOutcome Outcome, long TicketMs) : CoreInput;

    /// <summary>A challenge of an audit has ended.</summary>
    /// <param name="Copy">What was audited.</param>
    /// <param name="Nonce">Of the challenge.</param>
    /// <param name="Outcome">How it ended.</param>
    /// <param name="Fault">What was wrong with the answer, in words; empty for nothing.</param>
    public sealed record AuditEnded(CopyKey Copy, Nonce Nonce, ReceiptOutcome Outcome, string Fault) : CoreInput;

    /// <summary>A timed challenge has ended.</summary>
    /// <param name="Copy">What was asked for.</param>
    /// <param name="Nonce">Of the challenge.</param>
    /// <param name="Outcome">How it ended.</param>
    public sealed record TimedEnded(CopyKey Copy, Nonce Nonce, TimedOutcome Outcome) : CoreInput;

    /// <summary>A challenge to show the progress that a claim tells of has ended.</summary>
    /// <param name="Claim">Whose claim, and of what.</param>
    /// <param name="Nonce">Of the challenge.</param>
    /// <param name="Outcome">How it ended.</param>
    /// <param name="Fault">What was wrong with the answer, in words; empty for nothing.</param>
    public sealed record ProgressEnded(CopyKey Claim, Nonce Nonce, ReceiptOutcome Outcome, string Fault) : CoreInput;

    /// <summary>What the audits of an earlier run found; comes before anything is audited.</summary>
    public sealed record AuditsRemembered(IReadOnlyList<KeyValuePair<CopyKey, CopyAudits>> Kept) : CoreInput;

    /// <summary>These slices of a model, and no others, rest in the trash.</summary>
    public sealed record TrashHeld(Hash256 Model, SliceSet Slices) : CoreInput;

    /// <summary>The moment has come that the core named in <c>NextBroadcastMs</c>.</summary>
    public sealed record BroadcastDue : CoreInput;

    /// <summary>Time passes.</summary>
    public sealed record Tick : CoreInput;
}
