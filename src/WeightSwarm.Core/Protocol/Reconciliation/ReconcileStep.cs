using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>The state of a reconciliation session after a message has been processed.</summary>
internal enum ReconcileOutcome
{
    /// <summary>There is more to compare: send the reply.</summary>
    Continue,

    /// <summary>The comparison is complete. A responder still sends its reply, to inform the initiator.</summary>
    Done,

    /// <summary>The initiator reached the limit of 16 rounds. A new session continues the work.</summary>
    OutOfRounds,

    /// <summary>The message answers a session that is not open on this node, and is ignored.</summary>
    Stale,

    /// <summary>The message is invalid; see <see cref="ReconcileStep.Reason"/>.</summary>
    Malformed,
}

/// <summary>The result of processing one reconciliation message.</summary>
/// <param name="Outcome">The state of the session.</param>
/// <param name="Reply">The message to send after the pushed records, if any.</param>
/// <param name="ToPush">At most 4,096 ids of records that the peer is missing.</param>
/// <param name="ToWant">At most 2,048 ids that the peer listed and this node did not find in the same range. A
/// dishonest peer can list ids from other ranges, or invent them, so look them up before requesting them.</param>
/// <param name="ItemsRead">Number of items read from the index, at most twice its size.</param>
/// <param name="Reason">The error and the offending value if the message is malformed; otherwise null.</param>
internal sealed record ReconcileStep(
    ReconcileOutcome Outcome,
    Reconcile? Reply,
    IReadOnlyList<Hash256> ToPush,
    IReadOnlyList<Hash256> ToWant,
    long ItemsRead,
    string? Reason)
{
    /// <summary>Whether no ranges are left to compare. Missing records may still be on their way.</summary>
    internal bool IsLast => Outcome == ReconcileOutcome.Done ||
        (Reply is { Answer: true } answer && answer.Ranges.All(range => range.Fingerprint.IsEmpty));

    internal static ReconcileStep Empty(ReconcileOutcome outcome) => new(outcome, null, [], [], 0, null);

    internal static ReconcileStep Malformed(string reason) => new(ReconcileOutcome.Malformed, null, [], [], 0, reason);
}
