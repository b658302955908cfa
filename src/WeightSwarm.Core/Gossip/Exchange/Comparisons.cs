using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// The messages by which two nodes find out which records either of them misses (range-based set reconciliation), of
/// all records or of a part of them, the scope.
/// </summary>
/// <param name="records">This node's records.</param>
/// <param name="sender">Sends what the peer misses, and asks for what this node does.</param>
/// <param name="outbox">Takes the messages.</param>
/// <param name="secret">32 bytes that nobody else knows: nobody can make records that look equal and are not.</param>
/// <param name="trustsPeers">All peers run in this process: fingerprints need not resist them.</param>
internal sealed class Comparisons(
    RecordSet records, RecordSender sender, Outbox outbox, ReadOnlyMemory<byte> secret, bool trustsPeers)
{
    private ulong _begun;

    /// <summary>One side of a comparison of the records in an index.</summary>
    public Reconciler Of(RecordIndex index) => new(index, trustsPeers);

    /// <summary>Begins a comparison.</summary>
    public void Begin(Session session, Reconciler reconciler, uint scope)
    {
        var number = ++_begun;
        Span<byte> salt = stackalloc byte[FingerprintKey.SaltSize];
        if (trustsPeers) BinaryPrimitives.WriteUInt128LittleEndian(salt, number);
        else FingerprintKey.DeriveSalt(secret.Span, number).CopyTo(salt);
        session.Budget.Reconciles();
        var opening = reconciler.Start(number, salt);
        opening.Scope = scope;
        outbox.Send(session.Id, new V1.Frame { Reconcile = opening });
    }

    /// <summary>Does what a message was found to call for: sends records, asks for some, answers.</summary>
    public Complaint? Carry(Session session, V1.Reconcile message, ReconcileStep step, Instant now)
    {
        if (step.Outcome == ReconcileOutcome.Malformed)
            return new Complaint(Offence.Malformed, $"a reconciliation was refused: {step.Reason}");
        if (step.ToPush.Count > 0) sender.Push(session, step.ToPush.Select(records.Find).OfType<Record>(), now);
        if (step.ToWant.Count > 0) sender.Want(session, step.ToWant);
        if (step.Reply is null or { Ranges.Count: 0 }) RecordSender.EndRenewals(session);
        if (step.Reply is not { } reply) return null;
        session.Budget.Reconciles();
        reply.Scope = message.Scope;
        outbox.Send(session.Id, new V1.Frame { Reconcile = reply });
        return null;
    }

    /// <summary>Sends the answer that ends a comparison.</summary>
    public void End(Session session, V1.Reconcile message) => outbox.Send(session.Id, new V1.Frame
    {
        Reconcile = new V1.Reconcile { Session = message.Session, Answer = true, Scope = message.Scope },
    });
}
