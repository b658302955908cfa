using System.Diagnostics;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>
/// Measures how the CPU time of three connected daemons grows with ten times the models. The founder and a second node
/// hold every model, and the third holds none. A step ends when all three count the right copies and have settled.
/// </summary>
internal sealed class ThreeNodeBench(TerabytesOptions options, string root, int models) : IAsyncDisposable
{
    private const int Restarts = 5, CommandRounds = 10, MaxGrowth = 12;
    private const double MaxCommandSeconds = 0.3;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);
    private static readonly string[] _commands = ["status", "health", "--json status", "--json health"];

    private readonly BenchNode[] _nodes =
        [.. Enumerable.Range(0, 3).Select(i => new BenchNode(Path.Combine(root, $"n{models}-{i}"), options.Timeout))];

    private BenchNode Founder => _nodes[0];
    private BenchNode Holder => _nodes[1];
    private int Models => models;
    private double CpuSeconds => _nodes.Sum(node => node.CpuSeconds);

    public static async Task RunAsync(TerabytesOptions options, string[] stages, string root, FigureTable table)
    {
        await using var small = new ThreeNodeBench(options, root, options.Catalogue / 10);
        await using var large = new ThreeNodeBench(options, root, options.Catalogue);
        ThreeNodeBench[] both = [small, large];
        var timers = options.Pace == "real" ? "" : " (test timers)";
        var step = "preparation";

        // The sizes take turns, so that neither slows the other, unless they mostly wait.
        async Task CompareAsync(string name, Func<ThreeNodeBench, Task<Cost>> run, bool together = false)
        {
            step = name + timers;
            var costs = together ? await Task.WhenAll(both.Select(run)) : [await run(small), await run(large)];
            foreach (var (bench, cost) in both.Zip(costs))
            {
                table.Add($"{bench.Models} models: {step}, time", "s", cost.Seconds);
                table.Add($"{bench.Models} models: {step}, CPU time of three nodes", "s", cost.CpuSeconds);
            }
            table.Judge($"{step}: growth of CPU time", "times", costs[1].CpuSeconds / costs[0].CpuSeconds, MaxGrowth);
        }

        try
        {
            await Task.WhenAll(both.Select(bench => bench.CreateAsync()));
            await CompareAsync("joining", bench => bench.JoinAsync());
            step = "planting the second copies";
            await Task.WhenAll(both.Select(bench => bench.AddSecondCopiesAsync()));
            if (stages.Contains("network"))
            {
                foreach (var command in _commands)
                    table.Judge(
                        $"{large.Models} models: `{command}`, CPU time", "s",
                        large.Founder.MeasureCommand(command, CommandRounds), MaxCommandSeconds);
                await CompareAsync("five restarts", bench => bench.MeasureAsync(bench.RestartAsync, copies: 2));
                await CompareAsync("recovery", bench => bench.MeasureAsync(bench.Holder.RecoverAsync, copies: 2));
            }
            if (stages.Contains("drain"))
                await CompareAsync("drain", bench => bench.MeasureAsync(bench.DrainAsync, copies: 1), together: true);
        }
        catch (TimeoutException e)
        {
            await Console.Error.WriteLineAsync(e.Message);
            table.Judge($"{step} did not end; no later step was run", "s", null, options.Timeout.TotalSeconds);
        }
        var bans = await Task.WhenAll(both.SelectMany(each => each._nodes, (_, node) => node.StopAndCountBansAsync()));
        table.Judge("bans among honest nodes", "", bans.Sum(), max: 0);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    private async Task CreateAsync()
    {
        await Founder.CreateNetworkAsync(options.Pace);
        await PlantAsync(Founder);
    }

    private Task<Cost> JoinAsync() => MeasureAsync(
        async () =>
        {
            foreach (var node in _nodes[1..]) await node.JoinAsync(Founder);
        },
        copies: 1);

    private Task<Cost> AddSecondCopiesAsync() => MeasureAsync(() => PlantAsync(Holder), copies: 2);

    private async Task PlantAsync(BenchNode node)
    {
        var planted = Enumerable.Range(0, models)
            .Select(i => new SparseModel($"m{i}", [32 << 10], ReplicationPolicy.Default.SliceBytes));
        await node.PlantAsync(planted, origin: null, areCatalogued: node != Founder);
        await node.StartAfterPlantingAsync();
    }

    private async Task RestartAsync()
    {
        for (var i = 0; i < Restarts; i++)
        {
            await Founder.StartAsync();
            await WaitUntilConnectedAsync();
        }
    }

    private Task DrainAsync()
    {
        Founder.Drain();
        var waits = TimeSpan.FromMilliseconds(2 * TimingProfile.FindByName(options.Pace)!.ReleaseWaitMs);
        // Reading the log costs the daemon nothing.
        return WaitAsync(
            () => Founder.CountLogLines("to the trash (Drain)") >= models, "parts are left", options.Timeout + waits);
    }

    private async Task<Cost> MeasureAsync(Func<Task> step, int copies)
    {
        var (before, watch) = (CpuSeconds, Stopwatch.StartNew());
        await step();
        await WaitUntilConnectedAsync();
        var ended = watch.Elapsed;
        // The checks are no part of the step, so their CPU time is taken out.
        while (true)
        {
            await Task.WhenAll(_nodes.Select(node => node.Process.WaitUntilSettledAsync(options.Timeout)));
            var cost = new Cost(watch.Elapsed.TotalSeconds, CpuSeconds - before);
            var counted = Array.ConvertAll(_nodes, node => node.CountModels(copies));
            if (counted.All(count => count == models)) return cost;
            before = CpuSeconds - cost.CpuSeconds;
            if (watch.Elapsed - ended > options.Timeout)
                throw new TimeoutException($"the nodes count {copies} of {string.Join(", ", counted)} models");
        }
    }

    private Task WaitUntilConnectedAsync() => WaitAsync(
        () => _nodes.All(node => node.CountConnected() == 2), "the nodes are not connected", options.Timeout);

    private async Task WaitAsync(Func<bool> isDone, string problem, TimeSpan timeout)
    {
        for (var watch = Stopwatch.StartNew(); !isDone(); await Pause.WhileMeasuringAsync(_pollInterval))
            if (watch.Elapsed > timeout)
                throw new TimeoutException($"with {models} models, {problem} after {timeout.TotalSeconds} s (--cut)");
    }
}
