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

    /// <summary>
    /// The node that started the reconciliation reached the limit of 16 rounds. A new session continues it.
    /// </summary>
    OutOfRounds,

    /// <summary>The message answers a session that is not open on this node, and is ignored.</summary>
    Stale,

    /// <summary>The message is invalid; see <see cref="ReconcileStep.Reason"/>.</summary>
    Malformed,
}

/// <summary>The result of processing one reconciliation message.</summary>
/// <param name="Outcome">The state of the session.</param>
/// <param name="Reply">The message to send after the pushed records, if any.</param>
/// <param name="ToPush">Ids that we have and the peer lacks, at most 4,096.</param>
/// <param name="ToWant">At most 2,048 ids that the peer has and we lack in its ranges. A dishonest peer can list ids
/// that are indexed under another day or do not exist, so look them up before requesting them.</param>
/// <param name="ItemsRead">Number of items read from the index, at most twice its size.</param>
/// <param name="Reason">For <see cref="ReconcileOutcome.Malformed"/>, the error and the offending value; otherwise
/// null.</param>
internal sealed record ReconcileStep(
    ReconcileOutcome Outcome,
    Reconcile? Reply,
    IReadOnlyList<Hash256> ToPush,
    IReadOnlyList<Hash256> ToWant,
    long ItemsRead,
    string? Reason)
{
    /// <summary>
    /// Whether the comparison of the two record sets is finished, so that the peer has only records left to send.
    /// </summary>
    internal bool IsLast => Outcome == ReconcileOutcome.Done ||
        Reply is { Answer: true } answer && answer.Ranges.All(range => range.Fingerprint.IsEmpty);

    internal static ReconcileStep Empty(ReconcileOutcome outcome) => new(outcome, null, [], [], 0, null);

    internal static ReconcileStep Malformed(string reason) => new(ReconcileOutcome.Malformed, null, [], [], 0, reason);
}
