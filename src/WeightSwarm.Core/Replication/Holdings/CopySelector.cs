using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Selects the copies to give up for some space, by their <see cref="CopyValue"/>.</summary>
public static class CopySelector
{
    /// <summary>Selects copies to hand over. That loses nothing, so all pinned models stay longest.</summary>
    public static List<ValuedCopy> SelectForHandover(IReadOnlyList<ValuedCopy> copies, long bytes)
    {
        var selection = new Selection(copies, bytes);
        // An earlier choice may never find a home, so it must not hold up a slice that can go now.
        selection.Take(OrderEquals(copies.OrderBy(copy => copy.IsPinned).ThenBy(copy => copy.Surplus < 0)));
        return selection.Chosen;
    }

    /// <summary>
    /// Selects copies to give up although the target may not be met: the least valuable, and last copies of as few
    /// models as possible.
    /// </summary>
    public static List<ValuedCopy> SelectForErasure(IReadOnlyList<ValuedCopy> copies, long bytes)
    {
        var selection = new Selection(copies, bytes);
        selection.Take(OrderEquals(copies.Where(copy => !copy.MayBeLast).OrderBy(copy => copy.Value)));
        var ranks = copies.Where(copy => copy.MayBeLast)
            .GroupBy(copy => (copy.Value == CopyValue.LastOfPinned, copy.IsOutsidePreview, copy.Value));
        foreach (var rank in ranks.OrderBy(rank => rank.Key))
        {
            // One missing slice loses a model: prefer the smallest model that is enough, and else the largest.
            var missing = selection.MissingBytes;
            var models = rank.GroupBy(copy => copy.Model)
                .Select(model => (Copies: model, Bytes: model.Sum(copy => copy.Bytes)))
                .OrderBy(model => (model.Bytes < missing, Math.Abs(model.Bytes - missing), model.Copies.Key));
            selection.Take(models.SelectMany(model => model.Copies.OrderBy(copy => copy.Slice)));
        }
        selection.SpareNeedlessVictims();
        return selection.Chosen;
    }

    private static IEnumerable<ValuedCopy> OrderEquals(IOrderedEnumerable<ValuedCopy> copies) => copies
        .ThenByDescending(copy => copy.IsLeaving).ThenByDescending(copy => copy.Surplus)
        .ThenBy(copy => copy.Model).ThenBy(copy => copy.Slice);

    private sealed class Selection(IReadOnlyList<ValuedCopy> all, long wantedBytes)
    {
        // For each shared file, the copies in it that are not chosen.
        private readonly SortedDictionary<(Hash256 Root, long Bytes), int> _users =
            new(all.SelectMany(copy => copy.SharedFiles).CountBy(file => file).ToImmutableSortedDictionary());

        public List<ValuedCopy> Chosen { get; } = [];

        public long MissingBytes { get; private set; } = wantedBytes;

        public void Take(IEnumerable<ValuedCopy> ordered)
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
