using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Reconciliation;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// Rate limits on what each peer sends unrequested, and on the records that each node signs. Bursts allow for
/// legitimate spikes, as when a third of the network fails or a node republishes thousands of holdings. Rates scale
/// with the <see cref="TimingProfile"/>, because faster timers produce more traffic. What an honest node sends
/// grows with the catalogue, which only curators can extend, and so do the limits.
/// </summary>
internal sealed record GossipRateLimits
{
    public const int FrameBytes = 64 * 1024;
    /// <summary>Maximum size in bytes of a frame that carries model metadata or proofs of possession.</summary>
    public const int BulkFrameBytes = 256 * 1024;
    public const int BytesPerRequestedRecord = 2048;
    public const int MaxOutstanding = 16 * ReconcileLimits.MaxPushPerStep;

    private const long One = 1_000, Rounds = 4 * ReconcileLimits.MaxRounds;
    private const long MaxStreamSlices = 1 << 15, MaxAuthorSlices = 1 << 20;

    /// <summary>Rate limit for records received from an overlay neighbour.</summary>
    public required TokenBucketRate Records { get; init; }
    /// <summary>Rate limit for records from non-neighbours, which normally send only requested records.</summary>
    public required TokenBucketRate NonNeighbourRecords { get; init; }
    /// <summary>Rate limit for the total size of received records, in bytes.</summary>
    public required TokenBucketRate RecordBytes { get; init; }
    /// <summary>
    /// Rate limit for the record ids that a peer announces. It also covers Plumtree prune messages, which are about as
    /// frequent.
    /// </summary>
    public required TokenBucketRate Announced { get; init; }
    public required TokenBucketRate Requested { get; init; }
    public required TokenBucketRate Reconciled { get; init; }
    /// <summary>
    /// Rate limit for a peer's requests for model metadata, proofs of possession, reverse connections and tunnels.
    /// </summary>
    public required TokenBucketRate Contents { get; init; }
    /// <summary>Rate limit for frames without a limit of their own, such as pings, hellos and unknown kinds.</summary>
    public required TokenBucketRate Control { get; init; }
    /// <summary>
    /// Limits how often a peer may announce a record and then not send it. Some of this is normal, because the record
    /// may have been superseded.
    /// </summary>
    public required TokenBucketRate Promises { get; init; }
    /// <summary>Rate limit per author for the kinds of record that exist once per model, slice or node.</summary>
    public required TokenBucketRate HighVolumeKind { get; init; }
    /// <summary>Rate limit per author and kind for the records about catalogued models.</summary>
    public required TokenBucketRate CataloguedKind { get; init; }
    /// <summary>Rate limit per author for rarely published kinds of record, such as node records.</summary>
    public required TokenBucketRate LowVolumeKind { get; init; }
    /// <summary>
    /// Rate limit shared by all authors that have not published a node record, because anyone can create keys and each
    /// record costs a signature check.
    /// </summary>
    public required TokenBucketRate UnknownAuthors { get; init; }

    /// <summary>Returns the limits for a catalogue of this many slices. Every peer allows those for none.</summary>
    public static GossipRateLimits Create(TimingProfile timings, long slices = 0)
    {
        // Each model has an entry and a holding.
        var extra = 2 * Math.Min(slices, MaxStreamSlices);
        slices = Math.Min(slices, MaxAuthorSlices);
        var speedup = Math.Max(1, TimingProfile.Real.TickMs / timings.TickMs);
        return new GossipRateLimits
        {
            Records = new TokenBucketRate(4096 + extra, 200 * One).Scale(speedup),
            NonNeighbourRecords = new TokenBucketRate(512, 20 * One).Scale(speedup),
            RecordBytes = new TokenBucketRate((4 << 20) + 512 * extra, 32_000 * One).Scale(speedup),
            Announced = new TokenBucketRate(8192 + extra, 400 * One).Scale(speedup),
            Requested = new TokenBucketRate(MaxOutstanding + extra, 200 * One).Scale(speedup),
            Reconciled = new TokenBucketRate(Rounds + extra / 128, PerMs(Rounds, timings.ReconcileMs)),
            Contents = new TokenBucketRate(4096, 32 * One).Scale(speedup),
            Control = new TokenBucketRate(256, 4 * One).Scale(speedup),
            Promises = new TokenBucketRate(1024, 10 * One).Scale(speedup),
            HighVolumeKind = GetHighVolumeRate(timings),
            CataloguedKind = new TokenBucketRate(4096 + 4 * slices, PerMs(16 + slices / 64, timings.HoldingGapMs)),
            LowVolumeKind = new TokenBucketRate(16, PerMs(1, timings.HoldingGapMs)),
            UnknownAuthors = new TokenBucketRate(1 << 18, 500 * One),
        };
    }

    /// <summary>Returns the limit per author that does not depend on the catalogue.</summary>
    public TokenBucketRate GetFixedRate(RecordKind kind) =>
        kind is RecordKind.Holding or RecordKind.Claim or RecordKind.ReleaseIntent or RecordKind.Observation
            or RecordKind.AuditReport ? HighVolumeKind : LowVolumeKind;

    public static TokenBucketRate GetHighVolumeRate(TimingProfile timings) =>
        new(4096, PerMs(16, timings.HoldingGapMs));

    private static long PerMs(long tokens, long ms) => tokens * 1_000_000 / ms;
}
