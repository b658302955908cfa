using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>What a core wants done.</summary>
public abstract record CoreOutput
{
    private CoreOutput()
    {
    }

    /// <summary>Send a frame.</summary>
    public sealed record Send(SessionId Session, V1.Frame Frame) : CoreOutput;

    /// <summary>Open a stream; <paramref name="Peer"/> is who must answer there, null for whoever does.</summary>
    public sealed record Dial(IPEndPoint Address, NodeId? Peer) : CoreOutput;

    /// <summary>Find out whether a peer answers where it says that it listens; the answer is
    /// <see cref="CoreInput.Knocked"/>.</summary>
    public sealed record Knock(SessionId Session, NodeId Peer, IPEndPoint Address) : CoreOutput;

    /// <summary>Close a stream, telling the peer why.</summary>
    public sealed record Close(SessionId Session, string Reason) : CoreOutput;

    /// <summary>Refuse a peer, and where the list says so its address, before it costs anything.</summary>
    public sealed record Ban(Messages.Ban Details) : CoreOutput;

    /// <summary>Somebody answered at an address that this node dialled: keep it over restarts.</summary>
    public sealed record PeerReached(Anchor Peer) : CoreOutput;

    /// <summary>Dial these first after a restart, instead of those said before.</summary>
    public sealed record AnchorsChanged(IReadOnlyList<Anchor> Anchors) : CoreOutput;

    /// <summary>Keep a record over restarts.</summary>
    public sealed record Persist(Record Record) : CoreOutput;

    /// <summary>The record's lease is over.</summary>
    public sealed record Forget(Record Record) : CoreOutput;

    /// <summary>Fetch a slice.</summary>
    public sealed record StartFetch(Hash256 Model, int Slice) : CoreOutput;

    /// <summary>Give up fetching a slice.</summary>
    public sealed record StopFetch(Hash256 Model, int Slice) : CoreOutput;

    /// <summary>Challenge a holder to prove that it holds a slice; whatever comes of it is told to the core.</summary>
    public sealed record AskReceipt(NodeId Holder, Hash256 Model, int Slice, Nonce Nonce, long WithinMs) : CoreOutput;

    /// <summary>Challenge a holder for an audit; whatever comes of it is told to the core.</summary>
    /// <param name="Copy">What is audited.</param>
    /// <param name="Nonce">Decides which leaves.</param>
    /// <param name="Leaves">How many, 1 to <see cref="LeafDraw.Most"/>.</param>
    /// <param name="WithinMs">The holder has so long to answer.</param>
    public sealed record AskAudit(CopyKey Copy, Nonce Nonce, int Leaves, long WithinMs) : CoreOutput;

    /// <summary>Ask a holder for the hash of drawn spans of a slice that this node holds too; whatever comes of it is
    /// told to the core.</summary>
    /// <param name="Copy">What is asked for.</param>
    /// <param name="Nonce">Decides which spans.</param>
    /// <param name="Spans">How many, 1 to <see cref="SpanDraw.Most"/>.</param>
    /// <param name="WithinMs">No answer is waited for longer.</param>
    public sealed record AskTimed(CopyKey Copy, Nonce Nonce, int Spans, long WithinMs) : CoreOutput;

    /// <summary>Challenge a claimant to show a leaf of what its claim says is there already; whatever comes of it is
    /// told to the core.</summary>
    /// <param name="Claim">Whose claim, and of what.</param>
    /// <param name="Nonce">Decides which leaf.</param>
    /// <param name="Parts">Of these.</param>
    /// <param name="WithinMs">The claimant has so long to answer.</param>
    public sealed record AskProgress(CopyKey Claim, Nonce Nonce, PartMap Parts, long WithinMs) : CoreOutput;

    /// <summary>Keep what audits found of a copy over restarts; null: forget it.</summary>
    public sealed record AuditsKept(CopyKey Copy, CopyAudits? Audits) : CoreOutput;

    /// <summary>The slice is given up, and no longer advertised: its data rests in the trash from now on.</summary>
    /// <param name="Model">Model id.</param>
    /// <param name="Slice">Which slice.</param>
    /// <param name="Reason">Why.</param>
    /// <param name="CopiesLeft">Copies elsewhere: proven, or by the view alone.</param>
    /// <param name="Unproven">The owner's deadline had passed.</param>
    public sealed record MoveToTrash(
        Hash256 Model, int Slice, ReleaseReason Reason, int CopiesLeft, bool Unproven) : CoreOutput;

    /// <summary>A frame that the core leaves to its driver: content and proofs, asked for or received.</summary>
    public sealed record Content(SessionId Session, V1.Frame Frame) : CoreOutput;
}
