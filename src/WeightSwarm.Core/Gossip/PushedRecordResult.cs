using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>The result of processing one record that a peer pushed.</summary>
/// <param name="Record">The record; null if it could not be decoded.</param>
/// <param name="Verdict">The acceptance verdict; null if the record was not offered to the set.</param>
/// <param name="Report">The peer's violation, if any.</param>
/// <param name="Equivocates">Whether its author signed a different record with the same sequence number.</param>
internal readonly record struct PushedRecordResult(
    Record? Record, AddRecordResult? Verdict, ProtocolViolationReport? Report = null, bool Equivocates = false)
{
    public bool IsNew => Verdict is AddRecordResult.Accepted or AddRecordResult.Equivocation;

    public bool IsDuplicate => Verdict == AddRecordResult.Duplicate;

    /// <summary>Decodes a pushed record and tries to store it, if its author is within the rate limit.</summary>
    public static PushedRecordResult Process(
        ReadOnlyMemory<byte> envelope, GossipSession from, GossipRecordSet records, PeerAdmissionControl admission,
        Instant now)
    {
        if (records.Read(envelope) is not { } record)
            return new PushedRecordResult(
                null, null, CreateRejection(ProtocolViolation.Malformed, AddRecordResult.Malformed));
        if (!admission.Allows(record, now) && records.Find(record.Id) is null)
            return new PushedRecordResult(record, null, MayBeHonest(record, from, records) ? null
                : new ProtocolViolationReport(
                    ProtocolViolation.OverBudget, $"exceeded the per-author rate limit for {record.Kind} records"));
        var equivocators = records.Equivocators.Count;
        var verdict = records.Offer(record, now);
        var equivocates = verdict == AddRecordResult.Equivocation || records.Equivocators.Count > equivocators;
        var pushed = new PushedRecordResult(record, verdict, ToViolation(verdict), equivocates);
        if (pushed.IsNew) admission.Credit(from, record, now);
        return pushed;
    }

    /// <summary>Whether an honest peer may send a record over its author's limit. The stream's limits remain.</summary>
    private static bool MayBeHonest(Record record, GossipSession from, GossipRecordSet records)
    {
        // A forwarding peer's token bucket differs from ours.
        if (record.Author != from.Peer) return true;
        // Reconciliation may deliver a record before its model's entry.
        if (RecordCensus.IsPerModel(record.Kind) && from.Budget.WasPushRequested) return true;
        // A node that was off for longer than a lease signs every holding again.
        return record.Kind == RecordKind.Holding && records.Census.IsAboutCatalogue(record);
    }

    private static ProtocolViolationReport? ToViolation(AddRecordResult verdict) => verdict switch
    {
        AddRecordResult.Malformed => CreateRejection(ProtocolViolation.Malformed, verdict),
        AddRecordResult.BadSignature => CreateRejection(ProtocolViolation.BadSignature, verdict),
        AddRecordResult.Future => new ProtocolViolationReport(ProtocolViolation.Future, "a record from the future"),
        _ => null,
    };

    private static ProtocolViolationReport CreateRejection(ProtocolViolation violation, AddRecordResult verdict) =>
        new(violation, $"a record was rejected: {verdict}");
}
