using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// A local replica that could be deleted to free space for another model. <c>Others</c> counts the independent replicas
/// that other nodes intend to keep, and <c>Floor</c> is the minimum that must remain, except in a rescue.
/// </summary>
internal sealed record DeletableReplica(Hash256 Model, int Slice, long Bytes, int Others, int Floor)
{
    /// <summary>Whether the model is still at its origin, and the one that needs the space has vanished.</summary>
    public bool YieldsToVanished { get; init; }

    /// <summary>
    /// Returns how many replicas must remain elsewhere, in favour of a slice that has <paramref name="copies"/>. A
    /// replica is listed despite its floor only for a rescue, which ends as soon as the other slice has a second copy.
    /// </summary>
    public int GetCopiesToLeave(int copies) =>
        copies <= 1 && Others < Floor ? SpaceRebalancePlan.RescueFloor
        : YieldsToVanished ? Floor : Math.Max(Floor, copies + 1);

    /// <summary>Applies the current origin verdicts on this replica's model and on the beneficiary.</summary>
    public DeletableReplica InFavourOf(Hash256 beneficiary, SwarmView view) => this with
    {
        YieldsToVanished =
            view.Find(beneficiary) is { Origin.HasVanished: true } && view.Find(Model) is { Origin.IsHosted: true },
    };
}

/// <summary>The slices of one model to fetch, and the local replicas to delete to free space for them.</summary>
internal sealed record SpaceRebalancePlan(
    ImmutableArray<SliceAwaitingSpace> Fetches, ImmutableArray<DeletableReplica> Releases)
{
    /// <summary>Maximum length of <see cref="Fetches"/>, and of <see cref="Releases"/>.</summary>
    public const int MaxSlices = ReleaseManager.MaxPending - ReleaseManager.MaxTrims;

    /// <summary>The replicas that remain under <see cref="ReplicationPolicy.RescuesSingleCopies"/>.</summary>
    public const int RescueFloor = 2;

    /// <summary>
    /// Returns how many replicas of a slice must remain when one is deleted to make space for another model: half the
    /// replica target, rounded up, and at least three. Uses the network's default target if that is higher than the
    /// model's, because an attacker with a stolen catalogue signing key could lower the model's.
    /// </summary>
    public static int GetFloor(ModelView model, ReplicationPolicy policy) =>
        Math.Max(policy.RebalanceFloor, (model.GetCataloguedTarget(policy) + 1) / 2);

    /// <summary>
    /// Lists the local slices that have at least <see cref="GetFloor"/> replicas elsewhere, or enough for a rescue.
    /// The latter come last, and otherwise the most replicated first. Ties go to the model of which this node stores
    /// least, last slice first, so that complete copies stay intact. Models whose files this node also stores for
    /// another revision follow the others, because releasing one of them may free nothing.
    /// </summary>
    public static List<DeletableReplica> ListSpare(
        SwarmView view, ReplicationState replication, PeerReplicaFinder finder)
    {
        var spare = new List<(DeletableReplica Slice, long HeldBytes, bool IsShared)>();
        var shared = new SharedFileIndex(view);
        foreach (var model in view.Models.Where(model => !model.Origin.HasChanged))
        {
            var (entry, floor) = (model.Entry, GetFloor(model, view.Policy));
            if (replication.Pinned.Contains(entry.ModelId)) continue;
            var held = replication.Holdings.GetReleasable(entry.ModelId).Slices
                .Where(slice => slice < entry.Slices).ToList();
            var heldBytes = held.Sum(entry.GetSliceBytes);
            var isShared = held.Count > 0 && shared.ListRelatives(entry)
                .Any(other => !replication.Holdings.GetReleasable(other.Model.Entry.ModelId).IsEmpty);
            foreach (var slice in held)
            {
                var input = finder.Read(entry.ModelId, slice)!;
                var others = ReleaseProcedure.CountAvailable(input);
                bool IsSpareForRescue() => view.Policy.RescuesSingleCopies
                    && ReleaseProcedure.CountAvailable(input with { CopiesToLeave = RescueFloor }) >= RescueFloor;
                if (others >= floor || IsSpareForRescue())
                    spare.Add(
                        (new DeletableReplica(entry.ModelId, slice, entry.GetSliceBytes(slice), others, floor),
                            heldBytes, isShared));
            }
        }
        return
        [
            .. spare.OrderBy(s => s.Slice.Others < s.Slice.Floor).ThenBy(s => s.IsShared)
                .ThenByDescending(s => s.Slice.Others)
                .ThenBy(s => s.HeldBytes).ThenBy(s => s.Slice.Model).ThenByDescending(s => s.Slice.Slice)
                .Select(s => s.Slice),
        ];
    }

    /// <summary>
    /// Selects as many of one model's <paramref name="wanted"/> slices as can fit, and a minimal set of local replicas
    /// to delete for them. Returns null if not even the first slice can fit, or if nothing needs deleting.
    /// </summary>
    /// <param name="wanted">The slices to fetch, in order.</param>
    /// <param name="copies">Replica count of those slices, including replicas other nodes are about to add.</param>
    /// <param name="spare">The result of <see cref="ListSpare"/>.</param>
    /// <param name="freeBytes">The space that is already free.</param>
    public static SpaceRebalancePlan? Create(
        IReadOnlyList<SliceAwaitingSpace> wanted, int copies, IEnumerable<DeletableReplica> spare, long freeBytes)
    {
        var available = spare.Where(s => s.Others >= s.GetCopiesToLeave(copies) && s.Model != wanted[0].Model)
            .Take(MaxSlices).ToList();
        var (capacity, fetchBytes) = (freeBytes + available.Sum(s => s.Bytes), 0L);
        ImmutableArray<SliceAwaitingSpace> fetches =
            [.. wanted.Take(MaxSlices).TakeWhile(slice => (fetchBytes += slice.Bytes) <= capacity)];
        var excess = capacity - fetches.Sum(slice => slice.Bytes);
        for (var i = available.Count - 1; i >= 0; i--)
        {
            if (available[i].Bytes > excess) continue;
            excess -= available[i].Bytes;
            available.RemoveAt(i);
        }
        return fetches.IsEmpty || available.Count == 0 ? null : new SpaceRebalancePlan(fetches, [.. available]);
    }
}
