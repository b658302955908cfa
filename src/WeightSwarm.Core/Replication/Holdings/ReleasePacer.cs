using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Paces a large handover by the holders' answers, so that thousands of releases can wait together without their
/// proofs timing out. It only ever delays a step of the <see cref="ReleaseProcedure"/>. Times are monotonic.
/// </summary>
internal sealed class ReleasePacer
{
    // A burst, and then 480 intents a minute with the production timings: 20 TB in about an hour and a half.
    private const int Burst = 1024, IntentsPerTick = 8;

    // More than a disk reads between two planner passes.
    private const long MaxOpenProofBytes = 16L << 30;

    private readonly SortedDictionary<NodeId, HolderLoad> _holders = [];
    private TokenBucket _intents;

    /// <summary>Whether the holders can cope with one more announced release.</summary>
    public bool MayAnnounce(ReleaseInput input, TimingProfile timings, long nowMs) =>
        _intents.Has(GetRate(timings), 1, nowMs) && ListLoads(input).All(load => load.ProofBytes < MaxOpenProofBytes);

    public void OnAnnounced(TimingProfile timings, long nowMs) => _intents.TryTake(GetRate(timings), 1, nowMs);

    /// <summary>Adds to a release's inputs which of its holders are busy or slow.</summary>
    public ReleaseInput AddHolderPace(ReleaseInput input, long nowMs)
    {
        var loads = ListLoads(input).ToList();
        foreach (var load in loads) load.Window.Expire(nowMs);
        return input with
        {
            BusyHolders = [.. loads.Where(load => load.Window.IsFull).Select(load => load.Node)],
            SlowHolders = [.. loads.Where(load => load.Window.IsSlow(nowMs)).Select(load => load.Node)],
        };
    }

    public void OnChallenged(NodeId holder, Nonce nonce, TimingProfile timings, long nowMs) =>
        GetLoad(holder).Window.OnSent(nonce, nowMs, timings.ProofValidityMs);

    public void OnAnswered(NodeId holder, Nonce nonce, long nowMs) =>
        _holders.GetValueOrDefault(holder)?.Window.OnEnded(nonce, nowMs);

    /// <summary>Records the start of a proof of every piece; false if one is already running.</summary>
    public bool TryStartFullProof(ReplicaKey copy, long bytes)
    {
        var load = GetLoad(copy.Holder);
        if (!load.Proofs.TryAdd(copy, bytes)) return false;
        load.ProofBytes += bytes;
        return true;
    }

    public void OnFullProofEnded(ReplicaKey copy)
    {
        if (_holders.TryGetValue(copy.Holder, out var load) && load.Proofs.Remove(copy, out var bytes))
            load.ProofBytes -= bytes;
    }

    /// <summary>Whether a holder is still proving every piece of a release's slice.</summary>
    public bool IsProving(ReleaseAttempt attempt, ReleaseInput input) => attempt.NeedsEveryPiece
        && ListLoads(input).Any(load => load.Proofs.ContainsKey(new(load.Node, attempt.Model, attempt.Slice)));

    /// <summary>Forgets the holders. Call when no release is left.</summary>
    public void Clear() => _holders.Clear();

    private static TokenBucketRate GetRate(TimingProfile timings) =>
        new(Burst, IntentsPerTick * 1_000_000 / timings.TickMs);

    private IEnumerable<HolderLoad> ListLoads(ReleaseInput input) =>
        input.Holders.Where(holder => holder.Counts).Select(holder => GetLoad(holder.Node));

    private HolderLoad GetLoad(NodeId node) => _holders.GetValueOrDefault(node) ?? (_holders[node] = new(node));

    private sealed class HolderLoad(NodeId node)
    {
        public NodeId Node => node;

        public ChallengeWindow Window { get; } = new();

        /// <summary>The running proofs of every piece, and their slices' sizes.</summary>
        public SortedDictionary<ReplicaKey, long> Proofs { get; } = [];

        public long ProofBytes { get; set; }
    }
}
