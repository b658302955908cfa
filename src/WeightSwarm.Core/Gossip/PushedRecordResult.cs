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
        if (!admission.Allows(record, now))
            // A forwarding peer's token bucket differs from ours, so only the author is penalised.
            return new PushedRecordResult(record, null, record.Author != from.Peer ? null
                : new ProtocolViolationReport(
                    ProtocolViolation.OverBudget, $"exceeded the per-author rate limit for {record.Kind} records"));
        var equivocators = records.Equivocators.Count;
        var verdict = records.Offer(record, now);
        var equivocates = verdict == AddRecordResult.Equivocation || records.Equivocators.Count > equivocators;
        var pushed = new PushedRecordResult(record, verdict, ToViolation(verdict), equivocates);
        if (pushed.IsNew) admission.Credit(from, record, now);
        return pushed;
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
