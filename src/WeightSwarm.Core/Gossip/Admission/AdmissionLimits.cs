using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// Rate limits for each peer's unrequested traffic and each author's records. Bursts allow for legitimate spikes, such
/// as a third of the network failing together or a node renewing its holdings for thousands of models. Rates scale with
/// the timing profile, because faster timers produce more traffic.
/// </summary>
internal sealed record AdmissionLimits
{
    /// <summary>Maximum frame size in bytes.</summary>
    public const int FrameBytes = 64 * 1024;
    /// <summary>Maximum size in bytes of a frame that carries content or proofs.</summary>
    public const int BulkFrameBytes = 256 * 1024;
    /// <summary>Average number of bytes allowed per requested record.</summary>
    public const int BytesPerRequestedRecord = 2048;
    /// <summary>Maximum number of outstanding requested records per peer.</summary>
    public const int MaxOutstanding = 16 * ReconcileLimits.MaxPushPerStep;

    private const long One = 1_000, Rounds = 4 * ReconcileLimits.MaxRounds;

    /// <summary>Records on an overlay link.</summary>
    public required TokenRate Records { get; init; }
    /// <summary>Records on any other stream, which normally carries only requested records.</summary>
    public required TokenRate NonNeighbourRecords { get; init; }
    /// <summary>Bytes of records.</summary>
    public required TokenRate RecordBytes { get; init; }
    /// <summary>Announced ids, and prunes, which are about as frequent.</summary>
    public required TokenRate Announced { get; init; }
    /// <summary>Requested ids.</summary>
    public required TokenRate Requested { get; init; }
    /// <summary>Reconciliation messages.</summary>
    public required TokenRate Reconciled { get; init; }
    /// <summary>Reconciliation messages with a bucket scope. Two nodes may share up to 64 buckets.</summary>
    public required TokenRate ReconciledBuckets { get; init; }
    /// <summary>Requests for content and proofs.</summary>
    public required TokenRate Contents { get; init; }
    /// <summary>All other frames: pings, hellos and unknown kinds.</summary>
    public required TokenRate Control { get; init; }
    /// <summary>
    /// Announced records that were not delivered, perhaps because they were replaced in the meantime.
    /// </summary>
    public required TokenRate Promises { get; init; }
    /// <summary>Records per author, for kinds with one register per model, slice or node.</summary>
    public required TokenRate WideKind { get; init; }
    /// <summary>Records per author, for all other kinds.</summary>
    public required TokenRate NarrowKind { get; init; }
    /// <summary>
    /// Shared by all authors without a node record, because keys are free and each record costs a signature check.
    /// </summary>
    public required TokenRate UnknownAuthors { get; init; }

    /// <summary>Creates the limits for a timing profile.</summary>
    public static AdmissionLimits Create(Timings timings)
    {
        var speedup = Math.Max(1, Timings.Real.TickMs / timings.TickMs);
        return new AdmissionLimits
        {
            Records = new TokenRate(4096, 200 * One).Scale(speedup),
            NonNeighbourRecords = new TokenRate(512, 20 * One).Scale(speedup),
            RecordBytes = new TokenRate(4 << 20, 32_000 * One).Scale(speedup),
            Announced = new TokenRate(8192, 400 * One).Scale(speedup),
            Requested = new TokenRate(MaxOutstanding, 200 * One).Scale(speedup),
            Reconciled = new TokenRate(Rounds, PerMs(Rounds, timings.ReconcileMs)),
            ReconciledBuckets = new TokenRate(4 * Rounds, PerMs(4 * Rounds, timings.ReconcileMs)),
            Contents = new TokenRate(4096, 32 * One).Scale(speedup),
            Control = new TokenRate(256, 4 * One).Scale(speedup),
            Promises = new TokenRate(1024, 10 * One).Scale(speedup),
            WideKind = new TokenRate(4096, PerMs(16, timings.HoldingGapMs)),
            NarrowKind = new TokenRate(16, PerMs(1, timings.HoldingGapMs)),
            UnknownAuthors = new TokenRate(1 << 18, 500 * One),
        };
    }

    private static long PerMs(long tokens, long ms) => tokens * 1_000_000 / ms;
}
