using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Carries out the plan's <see cref="RoomToMake"/>. It waits to see whether the shortage lasts, has other nodes prove
/// that they can supply the model that needs the space, and then selects the replicas to release. The planner fetches
/// that model once it fits. See docs/internals/deletion.md.
/// </summary>
internal sealed class SpaceRebalancer(
    CoreOutbox outbox, ReplicationState replication, ReadOnlyMemory<byte> secret, SplitMix64 random)
{
    /// <summary>The most replicas that are selected at a time, and the most slices that a source must prove.</summary>
    public const int MaxSlices = ReleaseManager.MaxPending - ReleaseManager.MaxTrims;

    private long? _startMs;
    private Round? _round;
    private ReplicationPolicy? _policy;
    private ImmutableArray<DeletableReplica> _selected = [];

    // The rest of the copies of which a slice has been released. It completes no copy, so it goes too.
    private readonly List<DeletableReplica> _unfinished = [];

    // The time of the last release (monotonic), and the number of gains of free space before it.
    private (long AtMs, long Gains)? _released;

    /// <summary>Room is made for one beneficiary. Nothing is deleted while a challenge is <c>Unproven</c>.</summary>
    private sealed record Round(Hash256 Beneficiary, long StartedMs, List<Nonce> Unproven);

    /// <summary>Whether this node is freeing space for another model, or is about to.</summary>
    public bool IsActive => _startMs is not null || _unfinished.Count > 0;

    /// <summary>The local replicas to release now, as of the last <see cref="Update"/>.</summary>
    public IEnumerable<DeletableReplica> Releases => _selected.Take(MaxSlices);

    /// <summary>
    /// Follows the latest plan; call it after every planner pass. <paramref name="isAllowed"/> is false while deletions
    /// are blocked or the owner is reclaiming space.
    /// </summary>
    public void Update(SwarmView view, bool isAllowed, Instant now)
    {
        var timings = view.Policy.Timings;
        if (_policy != view.Policy || now.MonotonicMs - _released?.AtMs > timings.AwaitRoomMs)
        {
            _unfinished.Clear();
            (_policy, _released) = (view.Policy, null);
        }
        // A release may free nothing, as when an export shares the file's blocks. More copies must not follow it.
        var hasGainedSpace = _released is not { } released || replication.SpaceGains > released.Gains;
        var room = isAllowed ? replication.Plan.Room : null;
        UpdateRound(room, view, now);
        _unfinished.RemoveAll(replica => !IsStillSpare(replica, view));
        var planned = _round is { Unproven: [] } && hasGainedSpace ? room!.Releases : [];
        // Other nodes' releases change how many replicas can be proved, so the latest plan decides that.
        if (room is not null) IsForFirstCopy = room.IsForFirstCopy;
        var latest = (IsForFirstCopy ? planned : []).ToLookup(replica => (replica.Model, replica.Slice));
        var unfinished = _unfinished.Select(replica => latest[(replica.Model, replica.Slice)].FirstOrDefault(replica));
        _selected = isAllowed ? [.. unfinished.UnionBy(planned, replica => (replica.Model, replica.Slice))] : [];
    }

    /// <summary>The <see cref="RoomToMake.IsForFirstCopy"/> of the latest room that this node was asked for.</summary>
    public bool IsForFirstCopy { get; private set; }

    /// <summary>Returns the model for which a local model's replicas are released; null if they are not.</summary>
    public Hash256? FindBeneficiary(Hash256 model) =>
        _selected.FirstOrDefault(replica => replica.Model == model)?.Beneficiary;

    /// <summary>Records the answer to a challenge for the beneficiary. Other answers are ignored.</summary>
    public void OnProofReceived(CoreInput.PossessionChallengeEnded proof)
    {
        if (proof.Outcome == StorageChallengeOutcome.Proven) _round?.Unproven.Remove(proof.Nonce);
    }

    /// <summary>
    /// Records that a slice was released to make room, which commits this node to the rest of that copy.
    /// </summary>
    public void OnReleased(Hash256 model, Instant now)
    {
        if (!_unfinished.Exists(replica => replica.Model == model))
            _unfinished.AddRange(_selected.Where(replica => replica.Model == model));
        _released = (now.MonotonicMs, replication.SpaceGains);
    }

    // If the network has space to complete the copy again, the rest is worth keeping.
    private bool IsStillSpare(DeletableReplica replica, SwarmView view) =>
        replication.Holdings.GetReleasable(replica.Model).Contains(replica.Slice)
        && view.Find(replica.Model) is { Origin.HasChanged: false } && !replication.Pinned.Contains(replica.Model)
        && !replication.Plan.Growing.Contains(replica.Model);

    private void UpdateRound(RoomToMake? room, SwarmView view, Instant now)
    {
        var timings = view.Policy.Timings;
        // A node that is about to donate, or to finish a fetch, must get the chance to make this unnecessary.
        _startMs = room is null ? null
            : _startMs ?? now.MonotonicMs + timings.ReleaseWaitMs + random.NextBelow(timings.ReleaseStepMs);
        // The source may be asleep by the time that the holders of the released slices are awake.
        var lifetimeMs = Math.Max(timings.IntentTtlMs, _round is { Unproven: [] } ? timings.RecentMs : 0);
        if (_round?.Beneficiary != room?.Beneficiary || now.MonotonicMs - _round?.StartedMs > lifetimeMs) _round = null;
        if (room is not null && now.MonotonicMs >= _startMs) _round ??= StartRound(room, view, now);
    }

    /// <summary>Challenges a holder of each of some slices of the beneficiary; null if one has none online.</summary>
    private Round? StartRound(RoomToMake room, SwarmView view, Instant now)
    {
        var finder = new PeerReplicaFinder(view, view.Self, now);
        ImmutableArray<PeerReplica> ListHolders(int slice) =>
            finder.Read(room.Beneficiary, slice)!.Holders.RemoveAll(holder => !holder.Counts);
        var sources = room.Slices.Where(slice => !replication.Holdings.GetSlices(room.Beneficiary).Contains(slice))
            .OrderBy(_ => random.Next()).Take(MaxSlices)
            .Select(slice => (Slice: slice, Holders: ListHolders(slice))).ToList();
        if (sources.Exists(source => source.Holders.IsEmpty)) return null;
        var round = new Round(room.Beneficiary, now.MonotonicMs, []);
        foreach (var (slice, holders) in sources)
        {
            var holder = holders[(int)random.NextBelow(holders.Length)].Node;
            var nonce = Nonce.Derive(secret.Span, now.UnixMs, room.Beneficiary, slice, holder);
            round.Unproven.Add(nonce);
            outbox.Add(new CoreOutput.PossessionChallengeRequest(
                holder, room.Beneficiary, slice, nonce, view.Policy.Timings.ProofValidityMs));
        }
        return round;
    }
}
