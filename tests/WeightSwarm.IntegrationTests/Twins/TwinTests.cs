using System.Globalization;
using Xunit.Abstractions;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>
/// Runs the same scenario on real daemons and in the simulator. The outcomes must match; durations are printed side by
/// side.
/// </summary>
public sealed class TwinTests(ITestOutputHelper output)
{
    private const int Nodes = 6;
    private const ulong Seed = 1;

    [WanFact]
    public Task Join() => CompareAsync(Plays.Join);

    [WanFact]
    public Task Partition() => CompareAsync(Plays.Partition);

    [WanFact]
    public Task Flood() => CompareAsync(Plays.Flood);

    private async Task CompareAsync(Plays.Play play)
    {
        SortedDictionary<string, long> twins = new(StringComparer.Ordinal), real = new(StringComparer.Ordinal);
        await using (var stage = new SimulatedStage(Nodes, Seed)) await play(stage, twins);
        await using (var stage = await RealStage.MakeAsync(Nodes)) await play(stage, real);
        foreach (var (name, figure) in real)
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{name,-52} simulated {twins[name],8}, real {figure,8}"));
        Assert.Equal(twins.Keys, real.Keys);
        Assert.All(real.Where(f => !IsMeasure(f.Key)), f => Assert.Equal((f.Key, twins[f.Key]), (f.Key, f.Value)));
    }

    private static bool IsMeasure(string figure) =>
        figure.StartsWith("ms ", StringComparison.Ordinal) || figure.StartsWith("bytes ", StringComparison.Ordinal);
}
