using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>A local replica to release in favour of a model, once <c>CopiesToLeave</c> others are proved.</summary>
internal sealed record DeletableReplica(Hash256 Model, int Slice, int CopiesToLeave, Hash256 Beneficiary);

/// <summary>This node's share of making room for one copy.</summary>
/// <param name="Beneficiary">The model that needs the space.</param>
/// <param name="Slices">The slices of its next copy that a holder must prove. Its origin supplies the others.</param>
/// <param name="Releases">The local replicas to give up.</param>
internal sealed record RoomToMake(
    Hash256 Beneficiary, ImmutableArray<int> Slices, ImmutableArray<DeletableReplica> Releases)
{
    /// <summary>
    /// Whether the beneficiary has no copy yet. Only then do releases persist through other nodes' changing records,
    /// which can free more space than the copy needs.
    /// </summary>
    public bool IsForFirstCopy { get; init; }

    /// <summary>
    /// Returns a node's share for the most urgent copy that it must make room for; null if there is none.
    /// </summary>
    public static RoomToMake? Find(SpaceAllocation allocation, int node)
    {
        var own = allocation.Releases.FindAll(release => release.Spare.Parts.Exists(part => part.Node == node));
        if (own is not [(_, var copy), ..]) return null;
        var beneficiary = copy.Model.View.Entry.ModelId;
        var releases =
            from release in own.Where(release => release.Beneficiary == copy)
            from part in release.Spare.Parts.Where(part => part.Node == node)
            from slice in part.Run.Slices
            select new DeletableReplica(
                release.Spare.Model.View.Entry.ModelId, slice, release.Spare.CopiesToLeave, beneficiary);
        var held = copy.Model.Runs.Where(run => copy.Includes(run) && !run.Replicas.Keepers.IsEmpty);
        return new(beneficiary, [.. held.SelectMany(run => run.Slices)], [.. releases])
        {
            IsForFirstCopy = copy.Copies == 0,
        };
    }
}
