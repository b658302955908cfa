using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Tests.Import.Downloads;

public sealed class DownloadLayoutTests
{
    private const long MiB = 1 << 20;

    private static readonly Dictionary<string, long> _nothing = [];

    [Fact]
    public void Fit_KeepsTheSmallFiles_AndTheLeadingWholeSlices()
    {
        var layout = new DownloadLayout(
            [Large("b.safetensors", 10 * MiB), new("z.json", 100, "", "id"), Large("a.safetensors", 3 * MiB - 1)],
            sliceBytes: 4 * MiB);

        Assert.Equal([3 * MiB - 1, 5 * MiB, 100], layout.Fit(11 * MiB, _nothing).Values);
        Assert.Equal([0, 0, 100], layout.Fit(-1, _nothing).Values);
        Assert.Equal([3 * MiB - 1, 10 * MiB, 100], layout.Fit(14 * MiB, _nothing).Values);
    }

    [Fact]
    public void Fit_IsTheSameAfterARestart_WhateverHasArrived()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var files = Enumerable.Range(0, random.Next(1, 9))
                .Select(at => Large($"{at}.bin", random.NextInt64(1, 9 * MiB))).ToList();
            var (layout, free) = (new DownloadLayout(files, random.Next(1, 5) * MiB), random.NextInt64(40 * MiB));

            var kept = layout.Fit(free, _nothing);
            var arrived = kept.ToDictionary(file => file.Key, file => random.NextInt64(file.Value + 1));

            Assert.True(kept.Values.Sum() <= free, $"seed {seed}");
            Assert.True(kept.SequenceEqual(layout.Fit(free - arrived.Values.Sum(), arrived)), $"seed {seed}");
        }
    }

    private static HubFile Large(string path, long bytes) => new(path, bytes, new string('a', 64), "");
}
