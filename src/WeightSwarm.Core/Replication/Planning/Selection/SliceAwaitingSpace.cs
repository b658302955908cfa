using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// An under-replicated model slice that this node could download and store if it had free space. No other node has
/// space for it either. <c>Copies</c> counts the replicas that exist or are being fetched.
/// </summary>
internal sealed record SliceAwaitingSpace(Hash256 Model, int Slice, long Bytes, int Copies)
{
    /// <summary>Creates an instance for an under-replicated slice; null if lack of space is not the cause.</summary>
    public static SliceAwaitingSpace? FromDeficit(ReplicaDeficit deficit, LocalPlannerInput own)
    {
        // A new donor is not a candidate during its probation, but shows up as a worker once it is copying.
        if (deficit is not { Obstacle: null, Candidates.Others: 0, Workers.Count: 0, Tally.Sources: > 0 }) return null;
        // Nothing is deleted for a slice that lacks only evidence of where its replicas are.
        var lacksCopies = deficit.Tally.Unlocated == 0 || deficit.Copies < deficit.Tally.Counts.Target;
        var lacksSpace = own.FreeBytes < deficit.Bytes && !own.FreeBytesByModel.ContainsKey(deficit.Model.ModelId);
        return lacksCopies && lacksSpace
            ? new SliceAwaitingSpace(deficit.Model.ModelId, deficit.Slice, deficit.Bytes, deficit.Copies) : null;
    }
}
