using System.Numerics;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Measures how well a placement protects models, without changing it. Each sample draws 4,096 sets of nodes that
/// vanish together, and counts the models that would lose every holder of some slice.
/// </summary>
internal sealed class ModelSurvey(ulong seed)
{
    /// <summary>The size, in slices, of the models that are also reported separately.</summary>
    public const int LargeSlices = 400;

    private const int Words = 64, SmallDonationSlices = 128;

    private readonly SplitMix64 _random = new(seed);
    private readonly SortedDictionary<string, (long Sum, long Count)> _means = new(StringComparer.Ordinal);

    public void Sample(ChurnWorld world)
    {
        var living = world.Nodes.Where(node => !node.Dead).ToList();
        var holders = world.Slices.Select(_ => new List<int>()).ToArray();
        foreach (var node in living)
        {
            foreach (var slice in node.Held) holders[slice].Add(node.Number);
            var donated = node.DonatedBytes / ChurnSettings.SliceBytes;
            Add("donations used, per mille", 1_000L * node.Held.Count, donated);
            Add("donations < 128 GiB used, per mille", 1_000L * node.Held.Count, donated,
                donated < SmallDonationSlices);
        }
        var gone30 = living.ToDictionary(node => node.Number, _ => DrawGone(30));
        var gone50 = living.ToDictionary(node => node.Number, _ => DrawGone(50));
        foreach (var model in world.Catalogue.Models)
        {
            var sets = model.SliceNumbers.Select(slice => holders[slice]).DistinctBy(set => string.Join(' ', set))
                .ToList();
            var nodes = sets.SelectMany(set => set).Distinct().ToList();
            var (lost30, lost50) = (CountLosses(sets, gone30), CountLosses(sets, gone50));
            foreach (var (name, counts) in new[] { ("all", true), ("400 GiB", model.Slices == LargeSlices) })
            {
                Add($"30 % gone: {name} lost, per million", 1_000_000 * lost30, 64 * Words, counts);
                Add($"50 % gone: {name} lost, per million", 1_000_000 * lost50, 64 * Words, counts);
                Add($"holders of {name}, hundredths", 100L * nodes.Count, 1, counts);
                Add($"whole copies of {name}, hundredths",
                    100L * nodes.Count(node => sets.TrueForAll(set => set.Contains(node))), 1, counts);
            }
        }
    }

    /// <summary>Returns each figure's mean over all samples; -1 if nothing was measured.</summary>
    public IEnumerable<(string Name, long Mean)> GetMeans() =>
        _means.Select(mean => (mean.Key, mean.Value.Count == 0 ? -1 : mean.Value.Sum / mean.Value.Count));

    private void Add(string name, long sum, long count, bool counts = true)
    {
        var before = _means.GetValueOrDefault(name);
        _means[name] = counts ? (before.Sum + sum, before.Count + count) : before;
    }

    /// <summary>Returns one bit per draw, set if the node vanishes in it.</summary>
    private ulong[] DrawGone(int percent)
    {
        var words = new ulong[Words];
        for (var bit = 0; bit < 64 * Words; bit++)
            if (_random.NextBelow(100) < percent)
                words[bit / 64] |= 1UL << (bit % 64);
        return words;
    }

    private static long CountLosses(List<List<int>> sets, Dictionary<int, ulong[]> gone)
    {
        var lost = new ulong[Words];
        var all = new ulong[Words];
        foreach (var set in sets)
        {
            Array.Fill(all, ulong.MaxValue);
            foreach (var words in set.Select(node => gone[node]))
                for (var i = 0; i < Words; i++) all[i] &= words[i];
            for (var i = 0; i < Words; i++) lost[i] |= all[i];
        }
        return lost.Sum(BitOperations.PopCount);
    }
}
