using System.Globalization;
using WeightSwarm.Tests.Node.Storage.Audits;
using WeightSwarm.Tests.Node.Storage.Scrub;
using static WeightSwarm.Tests.Node.Storage.Audits.AuditedNetwork;

namespace WeightSwarm.Tests.Node.Storage;

/// <summary>
/// Simulates a day of a node with 4 TB in a network of twelve, and finds the stretches in which no audit or scrub reads
/// its disk.
/// </summary>
[Trait("takes", "medium")]
public sealed class DiskSleepTests(ITestOutputHelper output)
{
    private const int Nodes = 12, Slices = 3_800, Copies = 3;
    private const long SpinDownMs = 20 * Minute;

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Day_HasThreeLongIdleStretches(int offline)
    {
        var idle = SimulateDay(offline);
        Assert.All(idle.Take(3), ms => Assert.InRange(ms, 6 * Hour, Day));
        Assert.InRange(idle.Take(3).Sum(), 21 * Hour, Day);
    }

    /// <summary>Returns the idle stretches of the second day, longest first.</summary>
    private List<long> SimulateDay(int offline)
    {
        var network = new AuditedNetwork(Nodes, Slices, Copies) { IsOn = (node, _) => node < Nodes - offline };
        network.Run(2 * Day);
        var volume = new VirtualVolume(Holder, StartMs - 100 * Day, Slices, SliceBytes, bytesPerSecond: 150_000_000);
        volume.Run(102 * Day);
        var scrubs = volume.Runs.Select(run => (FromMs: run.FromMs - StartMs, UntilMs: run.UntilMs - StartMs))
            .Where(run => run.FromMs >= Day).ToList();
        var reads = network.Audits.Where(ms => ms >= Day)
            .Select(ms => (FromMs: ms, UntilMs: ms + 1_000)).Concat(scrubs).Append((2 * Day, 2 * Day)).Order();
        var (idle, busyUntilMs) = (new List<long>(), Day);
        foreach (var (fromMs, untilMs) in reads)
        {
            if (fromMs > busyUntilMs) idle.Add(fromMs - busyUntilMs);
            busyUntilMs = Math.Max(busyUntilMs, untilMs);
        }
        idle.Sort((a, b) => b.CompareTo(a));
        var longest = string.Join(", ", idle.Take(3).Select(ms => Format(ms, Minute)));
        output.WriteLine(
            $"{offline} offline: {network.Audits.Count(ms => ms >= Day)} audits, " +
            $"scrub {Format(scrubs.Sum(run => run.UntilMs - run.FromMs), Minute)} min; longest idle {longest} min; " +
            $"asleep {Format(idle.Sum(ms => Math.Max(0, ms - SpinDownMs)), Hour)} h");
        return idle;
    }

    private static string Format(long ms, long unitMs) =>
        ((double)ms / unitMs).ToString("0.0", CultureInfo.InvariantCulture);
}
