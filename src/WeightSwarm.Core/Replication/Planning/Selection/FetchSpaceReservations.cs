using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Reserves space for the rest of each model that this node is fetching, so that it does not start more than it can
/// finish. More urgent repairs, and any repair of a last replica, may use that space. Valid for one planner pass.
/// </summary>
internal sealed class FetchSpaceReservations
{
    // The bytes that this node could still take of each model that it has not started, by urgency.
    private readonly SortedDictionary<Hash256, long[]> _unstarted = [];
    private readonly long[] _reserved = new long[(int)RepairUrgency.None];

    public long ReservedBytes => _reserved.Sum();

    /// <summary>
    /// Reserves disk space for the under-replicated slices of the models that this node has started to fetch. Nothing
    /// is reserved before this call.
    /// </summary>
    public void Collect(List<ReplicaDeficit> deficits)
    {
        foreach (var deficit in deficits.Where(IsOpen))
        {
            var bytes = _reserved;
            if (!deficit.IsStarted && !_unstarted.TryGetValue(deficit.Model.ModelId, out bytes))
                _unstarted[deficit.Model.ModelId] = bytes = new long[_reserved.Length];
            bytes[(int)deficit.Urgency] += deficit.NewBytes;
        }
    }

    /// <summary>Returns the bytes that are reserved for other models and so unavailable to this slice.</summary>
    public long GetReservedBytes(ReplicaDeficit deficit)
    {
        if (deficit.Urgency == RepairUrgency.LastCopy || !_unstarted.ContainsKey(deficit.Model.ModelId)) return 0;
        long bytes = 0;
        for (var urgency = 0; urgency <= (int)deficit.Urgency; urgency++) bytes += _reserved[urgency];
        return bytes;
    }

    /// <summary>
    /// Whether all needed slices of the deficit's model fit into the unreserved space. Always true if this node has
    /// already started on the model or has files of the slice, or if the repair has the highest urgency.
    /// </summary>
    public bool CanFinish(ReplicaDeficit deficit, long freeBytes) =>
        deficit.Urgency == RepairUrgency.LastCopy || deficit.LinkableBytes > 0
        || !_unstarted.TryGetValue(deficit.Model.ModelId, out var missing)
        || freeBytes - GetReservedBytes(deficit) >= missing.Sum();

    /// <summary>Records that a slice is being fetched, and reserves space for the rest of its model.</summary>
    public void OnTaken(ReplicaDeficit deficit)
    {
        if (_unstarted.Remove(deficit.Model.ModelId, out var bytes))
            for (var urgency = 0; urgency < bytes.Length; urgency++) _reserved[urgency] += bytes[urgency];
        ref var reserved = ref _reserved[(int)deficit.Urgency];
        if (IsOpen(deficit)) reserved = Math.Max(0, reserved - deficit.NewBytes);
    }

    // No space is kept for a model whose sources have stopped sending, as none is if they are offline.
    private static bool IsOpen(ReplicaDeficit deficit)
    {
        var hasStalled = deficit.IsStarted && deficit.Stall != default;
        return deficit.Obstacle is null && deficit.TimeoutFactor == 0 && !hasStalled;
    }
}
