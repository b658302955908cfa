using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Selects the copies to give up for some space, by their <see cref="CopyValue"/>.</summary>
public static class CopySelector
{
    /// <summary>
    /// Selects copies to hand over: fragments, and then whole copies of the models that have the most. That loses
    /// nothing, so all pinned models stay longest.
    /// </summary>
    public static List<ValuedCopy> SelectForHandover(IReadOnlyList<ValuedCopy> copies, long bytes)
    {
        var selection = new Selection(copies, bytes);
        selection.TakeByModel(copies, copy => (copy.IsPinned, GetCost(copy)));
        return selection.Chosen;
    }

    /// <summary>
    /// Selects copies to give up although the target may not be met: the least valuable, and last copies of as few
    /// models as possible.
    /// </summary>
    public static List<ValuedCopy> SelectForErasure(IReadOnlyList<ValuedCopy> copies, long bytes)
    {
        var selection = new Selection(copies, bytes);
        selection.TakeByModel(copies.Where(copy => !copy.MayBeLast), copy => (copy.Value, GetCost(copy)));
        selection.TakeByModel(
            copies.Where(copy => copy.MayBeLast),
            copy => (copy.Value == CopyValue.LastOfPinned, copy.IsOutsidePreview, copy.Value));
        selection.SpareNeedlessVictims();
        return selection.Chosen;
    }

    /// <summary>
    /// Returns a sort key. An earlier choice stands, because a change starts the wait again, but it must not hold up a
    /// slice that can go sooner.
    /// </summary>
    private static (int, bool, bool, bool, int) GetCost(ValuedCopy copy)
    {
        var isSpare = copy.Surplus >= 0;
        var belowFloor = isSpare ? 0 : Math.Max(0, ReplicationPolicy.HandoverFloor - copy.Copies);
        return (belowFloor, !isSpare, !copy.IsLeaving, !copy.IsFragment, -(isSpare ? copy.Surplus : copy.Copies));
    }

    private sealed class Selection(IReadOnlyList<ValuedCopy> all, long wantedBytes)
    {
        // For each shared file, the copies in it that are not chosen.
        private readonly SortedDictionary<(Hash256 Root, long Bytes), int> _users =
            new(all.SelectMany(copy => copy.SharedFiles).CountBy(file => file).ToImmutableSortedDictionary());

        public List<ValuedCopy> Chosen { get; } = [];

        private long MissingBytes { get; set; } = wantedBytes;

        /// <summary>
        /// Takes copies in the order of their ranks. One missing slice spoils a whole copy, so within a rank it prefers
        /// the smallest model that is enough, and else the largest.
        /// </summary>
        public void TakeByModel<TRank>(IEnumerable<ValuedCopy> copies, Func<ValuedCopy, TRank> getRank)
        {
            foreach (var rank in copies.GroupBy(getRank).OrderBy(rank => rank.Key))
            {
                var missing = MissingBytes;
                var models = rank.GroupBy(copy => copy.Model)
                    .Select(model => (Copies: model, Bytes: model.Sum(copy => copy.Bytes)))
                    .OrderBy(model => (model.Bytes < missing, Math.Abs(model.Bytes - missing), model.Copies.Key));
                Take(models.SelectMany(model => model.Copies.OrderBy(copy => copy.Slice)));
            }
        }

        private void Take(IEnumerable<ValuedCopy> ordered)
        {
            foreach (var copy in ordered.TakeWhile(_ => MissingBytes > 0))
            {
                Chosen.Add(copy);
                CountAsFreed(copy);
            }
        }

        /// <summary>Keeps the last copies of each model without which the others free enough.</summary>
        public void SpareNeedlessVictims()
        {
            foreach (var model in Chosen.Where(copy => copy.MayBeLast).GroupBy(copy => copy.Model).Reverse().ToList())
            {
                foreach (var copy in model) CountAsKept(copy);
                if (MissingBytes <= 0) Chosen.RemoveAll(copy => copy.MayBeLast && copy.Model == model.Key);
                else
                    foreach (var copy in model)
                        CountAsFreed(copy);
            }
        }

        private void CountAsFreed(ValuedCopy copy)
        {
            MissingBytes -= copy.Bytes;
            foreach (var file in copy.SharedFiles)
                if (--_users[file] == 0)
                    MissingBytes -= file.Bytes;
        }

        private void CountAsKept(ValuedCopy copy)
        {
            MissingBytes += copy.Bytes;
            foreach (var file in copy.SharedFiles)
                if (_users[file]++ == 0)
                    MissingBytes += file.Bytes;
        }
    }
}
