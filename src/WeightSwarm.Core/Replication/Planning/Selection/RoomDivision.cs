using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Divides the room that is left among the slices that want copies, where it is too little for all of them: each slice
/// falls to one node.
/// <para>
/// An order of candidates alone leaves it to claims who takes what, and a claim needs time to be seen. Nodes with
/// little room that look at the same moment would take the same slices and be full, and others would never get a second
/// copy. So each node works out what every node takes: the slices with the fewest copies first, each by the first in
/// its order that still has room. The rooms are those of the node records, which everybody knows; so all come to the
/// same division, and nobody depends on claims to stay out of another's way.
/// </para>
/// </summary>
internal sealed class RoomDivision(NodeIndex nodes, Takers takers)
{
    private readonly List<Want> _wants = [];

    private readonly record struct Want(
        ModelTally Tally, int Slice, (bool IsAddition, Urgency Urgency, int Copies) Level);

    /// <summary>
    /// Adds a slice if it wants copies: also what this node holds or fetches, as others take the next copy of it. It
    /// must be the slice that was tallied last.
    /// </summary>
    /// <param name="tally">Of the slice's model.</param>
    /// <param name="slice">Which.</param>
    /// <param name="count">Its count with this node's own claim.</param>
    /// <param name="isAddition">Whether it comes after what was promised before.</param>
    public void Add(ModelTally tally, int slice, SliceTally count, bool isAddition)
    {
        var isHere = count.Sources > 0 || nodes.Self >= 0 && nodes.IsHolding(nodes.Self);
        if (count.Need > 0 && isHere)
            _wants.Add(new Want(tally, slice, (isAddition, UrgencyOf(count), count.Copies)));
    }

    /// <summary>
    /// Puts this node first for what falls to it, and lets others go first for the rest. Nobody acts before all have
    /// seen what the others do, if there are any: there is no room in which to make good a wrong choice.
    /// </summary>
    public void Apply(List<Deficit> deficits)
    {
        if (nodes.Self < 0 || !takers.IsCandidate(nodes.Self)) return;
        var own = FallToThisNode();
        for (var i = 0; i < deficits.Count; i++)
        {
            var (deficit, order) = (deficits[i], deficits[i].Takers);
            if (deficit.Obstacle is not null || order.Others + order.Full == 0) continue;
            deficits[i] = deficit with
            {
                Takers = own.Contains((deficit.Model.ModelId, deficit.Slice))
                    ? order with { Rank = 0, PassesToYield = TakerCount.PassesToBeSeen }
                    : order with { Rank = Math.Max(1, order.Rank), PassesToYield = 2 * TakerCount.PassesToBeSeen },
            };
        }
    }

    private SortedSet<(Hash256 Model, int Slice)> FallToThisNode()
    {
        var own = new SortedSet<(Hash256, int)>();
        var rooms = (long[])nodes.Room.Clone();
        // OrderBy keeps models and slices in their order, which is the same everywhere.
        foreach (var (tally, slice, _) in _wants.OrderBy(want => want.Level))
        {
            var model = tally.Model.Entry;
            var bytes = model.SliceBytes(slice);
            tally.Count(slice, withOwnClaim: true);
            takers.Enter(model, slice);
            var first = takers.First(bytes, rooms);
            if (first < 0) continue;
            rooms[first] -= bytes;
            if (first == nodes.Self) own.Add((model.ModelId, slice));
        }
        return own;
    }

    /// <summary>As it will be when what is claimed is there: it does not change as claims become copies.</summary>
    private static Urgency UrgencyOf(SliceTally count) => count.Urgency == Urgency.U3
        ? Urgency.U3 : NeedRule.ClassOf(count.Counts.Target, count.Counts.Relied + count.Counts.Claims);
}
