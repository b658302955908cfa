using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// Finds the records that differ between this node and one peer, by range-based set reconciliation (Meyer, 2023) as in
/// negentropy. It answers the peer without keeping state, and runs at most one session of its own. Each link has its
/// own instance over a shared index. Set <paramref name="trusts"/> only in simulations: it makes fingerprints faster,
/// but an attacker could forge them.
/// </summary>
/// <remarks>
/// Both roles process ranges in the same way. Equal fingerprints settle a range. Different ones are answered with a
/// list of ids or 16 subranges. The receiver of a list pushes the records that the sender lacks and requests those that
/// it lacks itself, with no further reply.
/// </remarks>
internal sealed class RecordSetReconciler(RecordReconciliationIndex index, bool trusts = false)
{
    private ulong _session;
    private RangeFingerprintKey? _key;
    private ByteString _salt = ByteString.Empty;
    private bool _wasEqual;

    /// <summary>Number of messages sent in the latest session, 0 to 16.</summary>
    public int Rounds { get; private set; }

    /// <summary>Whether an answer from the peer is pending.</summary>
    public bool IsOpen => _key is not null;

    /// <summary>
    /// Opens a session, replacing any previous one, and returns its first message. Answers with any other session
    /// number are stale. The salt must be 16 unpredictable bytes, unique to this session; see
    /// <see cref="RangeFingerprintKey.DeriveSalt"/>.
    /// </summary>
    public Reconcile Start(ulong session, ReadOnlySpan<byte> salt)
    {
        _key = CreateKey(salt);
        (_session, _salt, Rounds) = (session, ByteString.CopyFrom(salt), 1);
        var comparer = new ReconcileRangeComparer(index, _key);
        // Neighbours are usually in sync, and then one fingerprint each way is enough.
        comparer.Open(asOne: _wasEqual && index.Count > 0);
        _wasEqual = false;
        return BuildMessage(comparer);
    }

    /// <summary>Handles a message as either initiator or responder. Never throws on invalid peer input.</summary>
    public ReconcileStep Handle(Reconcile message)
    {
        if (message.Answer && (_key is null || message.Session != _session))
            return ReconcileStep.Empty(ReconcileOutcome.Stale);
        List<ReceivedKeyRange>? ranges = ReconcileMessageReader.Read(message, out string reason);
        if (ranges is null)
        {
            if (message.Answer) _key = null;
            return ReconcileStep.Malformed(reason);
        }
        var comparer = new ReconcileRangeComparer(index, message.Answer ? _key! : CreateKey(message.Salt.Span));
        comparer.Compare(ranges);
        return message.Answer ? ContinueSession(comparer) : Answer(comparer, message.Session);
    }

    private RangeFingerprintKey CreateKey(ReadOnlySpan<byte> salt) =>
        trusts ? RangeFingerprintKey.CreateTrusting(salt) : RangeFingerprintKey.From(salt);

    private static ReconcileStep Answer(ReconcileRangeComparer comparer, ulong session)
    {
        var answer = new Reconcile { Session = session, Answer = true, Ranges = { comparer.Writer.Ranges } };
        return CreateStep(
            comparer.Writer.IsEmpty ? ReconcileOutcome.Done : ReconcileOutcome.Continue, answer, comparer);
    }

    private ReconcileStep ContinueSession(ReconcileRangeComparer comparer)
    {
        ReconcileOutcome outcome = comparer.Writer.IsEmpty ? ReconcileOutcome.Done
            : Rounds >= ReconcileLimits.MaxRounds ? ReconcileOutcome.OutOfRounds
            : ReconcileOutcome.Continue;
        if (outcome == ReconcileOutcome.Continue)
        {
            Rounds++;
            return CreateStep(outcome, BuildMessage(comparer), comparer);
        }
        _key = null;
        _wasEqual = outcome == ReconcileOutcome.Done && Rounds == 1 && comparer.ToPush.Count == 0 &&
            comparer.ToWant.Count == 0;
        return CreateStep(outcome, null, comparer);
    }

    private Reconcile BuildMessage(ReconcileRangeComparer comparer) =>
        new() { Session = _session, Salt = _salt, Ranges = { comparer.Writer.Ranges } };

    private static ReconcileStep CreateStep(
        ReconcileOutcome outcome, Reconcile? reply, ReconcileRangeComparer comparer) =>
        new(outcome, reply, comparer.ToPush, comparer.ToWant, comparer.ItemsRead, null);
}
