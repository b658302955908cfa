using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The value of this node's copy of a slice, in ascending order.</summary>
public enum CopyValue
{
    /// <summary>Other nodes meet the target without it.</summary>
    Spare,

    /// <summary>The model has been withdrawn from the catalogue.</summary>
    Withdrawn,

    /// <summary>Online nodes keep the slice, but fewer than the target.</summary>
    BelowTarget,

    /// <summary>The owner has pinned the model, and an online node keeps the slice.</summary>
    Pinned,

    /// <summary>
    /// The other copies are offline, are being given up, or lack a commit. From here on, the copy may be the last.
    /// </summary>
    Unconfirmed,

    /// <summary>The last copy, of a model that already lacks other slices.</summary>
    LastOfIncomplete,

    /// <summary>The last copy.</summary>
    Last,

    /// <summary>The last copy, of a model that has gone at its origin or is unknown to the network.</summary>
    LastOfVanished,

    /// <summary>The last copy, of a model that the owner has pinned.</summary>
    LastOfPinned,
}

/// <summary>This node's copy of a slice, with its value. <c>Bytes</c> excludes <see cref="SharedFiles"/>.</summary>
public sealed record ValuedCopy(Hash256 Model, int Slice, long Bytes, CopyValue Value)
{
    /// <summary>Whether the owner has pinned the model.</summary>
    public bool IsPinned { get; init; }

    /// <summary>The copies that stay on other nodes, including those that are asleep.</summary>
    public int Copies { get; init; }

    /// <summary>The <see cref="Copies"/> minus the target; negative if they are too few.</summary>
    public int Surplus { get; init; } = int.MinValue;

    /// <summary>Whether the model has as many whole copies without it.</summary>
    public bool IsFragment { get; init; }

    /// <summary>Whether it is already being handed over, or is not advertised.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether the preview of the owner's deadline did not name its model.</summary>
    public bool IsOutsidePreview { get; init; }

    /// <summary>The files that it shares with other copies. One is freed only when all of those have gone.</summary>
    public ImmutableArray<(Hash256 Root, long Bytes)> SharedFiles { get; init; } = [];

    /// <summary>Whether erasing it may lose a model that has not been withdrawn.</summary>
    public bool MayBeLast => Value >= CopyValue.Unconfirmed;

    /// <summary>Values a slice of a model whose other holders are unknown, as outside the catalogue.</summary>
    public static ValuedCopy RateUntracked(Hash256 model, int slice, long bytes, bool isPinned, bool isWithdrawn)
    {
        var value = isWithdrawn ? CopyValue.Withdrawn : CopyValue.LastOfVanished;
        return new ValuedCopy(model, slice, bytes, isPinned ? CopyValue.LastOfPinned : value) { IsPinned = isPinned };
    }

    /// <summary>Values every slice of a watched model, in order. <paramref name="own"/> are this node's.</summary>
    public static List<ValuedCopy> Rate(SwarmView view, ModelView model, SliceSet own, bool isPinned, Instant now)
    {
        var (entry, finder) = (model.Entry, new PeerReplicaFinder(view, view.Self, now));
        var existing = model.Holders.Aggregate(own, (all, holder) => all.Union(holder.Verified));
        var lastValue = isPinned ? CopyValue.LastOfPinned
            : existing.Count < entry.Slices ? CopyValue.LastOfIncomplete
            : model.Origin.HasChanged ? CopyValue.LastOfVanished : CopyValue.Last;
        var last = ErasureRule.FindLastCopies(view, model, now);
        // A holder's night must not change the choice.
        var awake = new PeerReplicaFinder(PeerReplicaFinder.AssumeSleepersOnline(view, now), view.Self, now);
        List<ValuedCopy> copies = [];
        foreach (var (first, count) in ColocatedSliceRange.Split(model, view))
        {
            var others = finder.Read(entry.ModelId, first)!;
            var isSpare = ReleaseProcedure.CountSeen(others) >= others.Target;
            var staying = ReleaseProcedure.CountSeen(awake.Read(entry.ModelId, first)!);
            var value = lastValue;
            if (others.Holders.Any(holder => holder.Counts))
                value = isPinned ? CopyValue.Pinned : isSpare ? CopyValue.Spare : CopyValue.BelowTarget;
            // A pinned model is not staked on a copy that is being given up, or whose holder has left.
            else if (isPinned ? !last.Contains(first) : !others.Holders.IsEmpty) value = CopyValue.Unconfirmed;

            if (value < CopyValue.Unconfirmed && view.GuardsCommit(model, first)) value = CopyValue.Unconfirmed;
            var isStaying = model.Holders.Any(holder =>
                holder.Node == view.Self && holder.Verified.Contains(first) && !holder.Releasing.Contains(first));
            for (var slice = first; slice < first + count; slice++)
                copies.Add(new ValuedCopy(entry.ModelId, slice, entry.GetSliceBytes(slice), value)
                {
                    IsPinned = isPinned,
                    Copies = staying,
                    Surplus = staying - others.Target,
                    IsLeaving = !isStaying,
                });
        }
        var whole = copies.Min(copy => copy.Copies + (copy.IsLeaving ? 0 : 1));
        return copies.ConvertAll(copy => copy with { IsFragment = copy.Copies >= whole });
    }
}
