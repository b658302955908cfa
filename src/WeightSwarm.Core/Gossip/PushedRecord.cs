using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>What became of one record that a peer pushed.</summary>
/// <param name="Record">The record; null when it could not be read.</param>
/// <param name="Verdict">What the set of records made of it; null when it was not even offered.</param>
/// <param name="Complaint">What the peer did wrong by it, or null.</param>
/// <param name="Equivocates">Its author signed another one with the same number.</param>
internal readonly record struct PushedRecord(
    Record? Record, Acceptance? Verdict, Complaint? Complaint = null, bool Equivocates = false)
{
    /// <summary>It is in the set now, and was not before.</summary>
    public bool IsNew => Verdict is Acceptance.Accepted or Acceptance.Equivocation;

    /// <summary>It was in the set already.</summary>
    public bool IsDuplicate => Verdict == Acceptance.Duplicate;

    /// <summary>Reads a record, and puts it into the set if its author may say so much and all is right with
    /// it.</summary>
    public static PushedRecord Take(
        ReadOnlyMemory<byte> envelope, Session from, RecordSet records, AdmissionControl admission, Instant now)
    {
        if (records.Read(envelope) is not { } record)
            return new PushedRecord(null, null, Refused(Offence.Malformed, Acceptance.Malformed));
        if (!admission.Allows(record, now))
            // Whoever passes a record on has another count than this node, and is not to blame.
            return new PushedRecord(record, null, record.Author != from.Peer ? null
                : new Complaint(Offence.OverBudget, $"more {record.Kind} records than an author may make"));
        var equivocators = records.Equivocators.Count;
        var verdict = records.Offer(record, now);
        var equivocates = verdict == Acceptance.Equivocation || records.Equivocators.Count > equivocators;
        var pushed = new PushedRecord(record, verdict, About(verdict), equivocates);
        if (pushed.IsNew) admission.Credit(from, record, now);
        return pushed;
    }

    private static Complaint? About(Acceptance verdict) => verdict switch
    {
        Acceptance.Malformed => Refused(Offence.Malformed, verdict),
        Acceptance.BadSignature => Refused(Offence.BadSignature, verdict),
        Acceptance.Future => new Complaint(Offence.Future, "a record from the future"),
        _ => null,
    };

    private static Complaint Refused(Offence offence, Acceptance verdict) =>
        new(offence, $"a record was refused: {verdict}");
}
