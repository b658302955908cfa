using static WeightSwarm.Benchmarks.Lines.LongLines;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>
/// Compares a restore and a repair from four different holders with the same from the best of them alone. One holder
/// has a public address and is fast, one uploads 20 kB/s, one reaches its monthly cap early in the transfer, and one
/// needs a relay. All that have public addresses also relay, within their limits.
/// </summary>
/// <param name="name">The layout's name.</param>
/// <param name="isRelayedBest">Whether the fast holder is limited to 400 kB/s, so the relayed one is best.</param>
internal sealed class MixedHoldersLayout(string name, bool isRelayedBest) : ILineLayout
{
    private const int FastSite = FirstHolderSite, SlowSite = FirstHolderSite + 1, CappedSite = FirstHolderSite + 2;
    private const string Restore = "restore", RestoreFromBest = "restore from the best";
    private const string Repair = "repair", RepairFromBest = "repair from the best";

    public string Name => name;
    public int SizeFactor => 1;
    public IReadOnlyList<LineGoal> Goals => [new(Restore, RestoreFromBest, 0.9), new(Repair, RepairFromBest, 0.9)];

    public async IAsyncEnumerable<(string Name, LineFigures Figures)> RunAsync(
        LongLines lines, BenchFiles files, string folder)
    {
        yield return (RestoreFromBest, await MeasureAsync(network => network.RestoreAsync(), isAlone: true));
        yield return (Restore, await MeasureAsync(network => network.RestoreAsync(), isAlone: false));
        yield return (RepairFromBest, await MeasureAsync(network => network.RepairAsync(), isAlone: true));
        yield return (Repair, await MeasureAsync(network => network.RepairAsync(), isAlone: false));

        async Task<LineFigures> MeasureAsync(Func<LineNetwork, Task<LineFigures>> transfer, bool isAlone)
        {
            await using var network = new LineNetwork(lines, files, folder);
            var (best, second) = isRelayedBest ? (HomeSite, FastSite) : (FastSite, HomeSite);
            await network.StartAsync(isAlone ? [best] : [best, second, SlowSite, CappedSite]);
            if (isAlone) return await transfer(network);

            network.Ask(SlowSite, "limits", "set", "--up", "20kB");
            network.Ask(CappedSite, "limits", "set", "--monthly", $"{Math.Max(1, files.Bytes / 20_000_000)}MB");
            if (isRelayedBest) network.Ask(FastSite, "limits", "set", "--up", "400kB");
            return await transfer(network);
        }
    }
}
