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
internal readonly record struct PushedRecord(
    Record? Record, Acceptance? Verdict, ViolationReport? Report = null, bool Equivocates = false)
{
    /// <summary>Whether the pushed record was new and has been added to the local record set.</summary>
    public bool IsNew => Verdict is Acceptance.Accepted or Acceptance.Equivocation;

    /// <summary>Whether the pushed record was already in the local record set.</summary>
    public bool IsDuplicate => Verdict == Acceptance.Duplicate;

    /// <summary>
    /// Decodes a pushed record and, if its author is within the rate limit, tries to add it to the record set.
    /// </summary>
    public static PushedRecord Process(
        ReadOnlyMemory<byte> envelope, Session from, RecordSet records, AdmissionControl admission, Instant now)
    {
        if (records.Read(envelope) is not { } record)
            return new PushedRecord(null, null, CreateRejection(Violation.Malformed, Acceptance.Malformed));
        if (!admission.Allows(record, now))
            // A forwarding peer's token bucket differs from ours, so only the author is penalised.
            return new PushedRecord(record, null, record.Author != from.Peer ? null
                : new ViolationReport(
                    Violation.OverBudget, $"exceeded the per-author rate limit for {record.Kind} records"));
        var equivocators = records.Equivocators.Count;
        var verdict = records.Offer(record, now);
        var equivocates = verdict == Acceptance.Equivocation || records.Equivocators.Count > equivocators;
        var pushed = new PushedRecord(record, verdict, ToViolation(verdict), equivocates);
        if (pushed.IsNew) admission.Credit(from, record, now);
        return pushed;
    }

    private static ViolationReport? ToViolation(Acceptance verdict) => verdict switch
    {
        Acceptance.Malformed => CreateRejection(Violation.Malformed, verdict),
        Acceptance.BadSignature => CreateRejection(Violation.BadSignature, verdict),
        Acceptance.Future => new ViolationReport(Violation.Future, "a record from the future"),
        _ => null,
    };

    private static ViolationReport CreateRejection(Violation violation, Acceptance verdict) =>
        new(violation, $"a record was rejected: {verdict}");
}
