using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>
/// Notices when the room that a copy waits for is not being made, for example because the holders are never online
/// together for their proofs. After three days without progress, the copy leaves its space to the others for a month.
/// </summary>
internal sealed class AwaitedRoomMemory
{
    private const int PauseFactor = 10;

    // By model, the fewest bytes that it has awaited, and since when (monotonic).
    private readonly SortedDictionary<Hash256, (long Bytes, long SinceMs)> _waits = [];

    /// <summary>Lists the models for which no room is to be made for now.</summary>
    public ImmutableSortedSet<Hash256> ListOverdue(TimingProfile timings, Instant now)
    {
        var dueSinceMs = now.MonotonicMs - timings.AwaitRoomMs;
        _waits.RemoveWhere((_, wait) => wait.SinceMs < dueSinceMs - PauseFactor * timings.AwaitRoomMs);
        return [.. _waits.Where(wait => wait.Value.SinceMs < dueSinceMs).Select(wait => wait.Key)];
    }

    public void Update(SpaceAllocation allocation, ImmutableSortedSet<Hash256> overdue, Instant now)
    {
        bool IsWaiting(Hash256 model) => overdue.Contains(model) || allocation.Find(model) is { AwaitedBytes: > 0 };
        _waits.RemoveWhere((model, _) => !IsWaiting(model));
        foreach (var model in allocation.Models.Where(model => model.AwaitedBytes > 0))
            if (!_waits.TryGetValue(model.View.Entry.ModelId, out var wait) || model.AwaitedBytes < wait.Bytes)
                _waits[model.View.Entry.ModelId] = (model.AwaitedBytes, now.MonotonicMs);
    }
}
