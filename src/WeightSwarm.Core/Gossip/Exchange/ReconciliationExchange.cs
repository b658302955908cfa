using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Sends and handles the messages of range-based set reconciliation.
/// <paramref name="secret"/> is 32 private bytes that stop attackers crafting sets with equal fingerprints.
/// <paramref name="trustsPeers"/> means that all peers run in this process, so fingerprints need not be secure.
/// </summary>
internal sealed class ReconciliationExchange(
    GossipRecordSet records, RecordSender sender, CoreOutbox outbox, ReadOnlyMemory<byte> secret,
    bool trustsPeers)
{
    private ulong _lastSession;

    public RecordSetReconciler CreateReconciler(RecordReconciliationIndex index) => new(index, trustsPeers);

    public void Start(GossipSession session, RecordSetReconciler reconciler)
    {
        var number = ++_lastSession;
        Span<byte> salt = stackalloc byte[RangeFingerprintKey.SaltSize];
        if (trustsPeers) BinaryPrimitives.WriteUInt128LittleEndian(salt, number);
        else RangeFingerprintKey.DeriveSalt(secret.Span, number).CopyTo(salt);
        session.Budget.AllowReconciliation();
        outbox.Send(session.Id, new V1.Frame { Reconcile = reconciler.Start(number, salt) });
    }

    /// <summary>Runs one reconciliation step: pushes records, requests missing ones and sends the reply.</summary>
    public ProtocolViolationReport? Execute(
        GossipSession session, V1.Reconcile message, ReconcileStep step, Instant now)
    {
        if (step.Outcome == ReconcileOutcome.Malformed)
            return new ProtocolViolationReport(
                ProtocolViolation.Malformed, $"a reconciliation message was rejected: {step.Reason}");
        if (step.ToPush.Count > 0) sender.Push(session, step.ToPush.Select(records.Find).OfType<Record>(), now);
        if (step.ToWant.Count > 0) sender.Want(session, step.ToWant);
        // The next exchange must send the lease renewals again.
        if (step.Reply is null or { Ranges.Count: 0 }) session.Renewals = null;
        if (step.Reply is not { } reply) return null;
        session.Budget.AllowReconciliation();
        outbox.Send(session.Id, new V1.Frame { Reconcile = reply });
        return null;
    }

    /// <summary>Ends a set reconciliation with a peer by sending a reply with no ranges to compare.</summary>
    public void End(GossipSession session, V1.Reconcile message) => outbox.Send(session.Id, new V1.Frame
    {
        Reconcile = new V1.Reconcile { Session = message.Session, Answer = true },
    });
}
