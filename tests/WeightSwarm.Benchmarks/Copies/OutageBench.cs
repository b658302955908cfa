using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Copies;

/// <summary>
/// Fills a network of real daemons with default timers, kills a third of them at once, and times the recovery. Killed
/// nodes keep counting for days, so only the models that are down to one copy are repaired within the run.
/// </summary>
internal sealed class OutageBench(ShapedInternet internet, string work, TimeSpan cut) : IAsyncDisposable
{
    private const int Copies = 5;
    private const long PartBytes = 2 << 20;

    private static readonly int[] _modelParts = [1, 4, 16, 48];
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);

    // The running daemons, by site. Site 0 is the founder.
    private readonly SortedDictionary<int, DaemonProcess> _live = [];
    private readonly Dictionary<string, double> _figures = [];

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "nodes", "models", "seed", "cut", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        if (options.GetNumber("nodes", 30) is < 9 or > 200) throw new BenchUsageException("--nodes must be 9 to 200");
        if (options.GetNumber("models", 20) < 1) throw new BenchUsageException("--models must be at least 1");
        var figures = MeasureAsync(options).GetAwaiter().GetResult();
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "outage", figures);
        return 0;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var daemon in _live.Values) await daemon.DisposeAsync();
    }

    private static async Task<Dictionary<string, double>> MeasureAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0);
        await using var bench = new OutageBench(
            internet, scratch.Work, TimeSpan.FromSeconds(options.GetNumber("cut", 3600)));
        await bench.StartAsync(options.GetNumber("nodes", 30));
        await bench.FillAsync(options.GetNumber("models", 20));
        await bench.KillThirdAsync(options.GetNumber("seed", 1));
        return bench._figures;
    }

    private async Task StartAsync(int nodes)
    {
        for (var site = 0; site < nodes; site++)
            _live[site] = await DaemonProcess.StartInNamespaceAsync(internet.AddServer(site), GetState(site));
        Ask(0, "network", "create", "bench", "--slice", $"{PartBytes}B");
        var invite = Ask(0, "invite").GetProperty("invite").GetString()!;
        for (var site = 1; site < nodes; site++)
        {
            Ask(site, "network", "join", invite);
            Ask(site, "donate", "1GB", Path.Combine(work, $"donation{site}"));
        }
        await WaitAsync("s from the last join until all nodes see each other", Stopwatch.StartNew(), () =>
            _live.Values.All(daemon => daemon.Control.Status(new StatusRequest()).NodesOnline == nodes - 1));
    }

    private async Task FillAsync(int models)
    {
        var watch = Stopwatch.StartNew();
        for (var model = 0; model < models; model++)
        {
            var content = new byte[_modelParts[model % _modelParts.Length] * PartBytes];
            new Random(model).NextBytes(content);
            var folder = Directory.CreateDirectory(Path.Combine(work, $"model{model}")).FullName;
            await File.WriteAllBytesAsync(Path.Combine(folder, "model.bin"), content);
            Ask(0, "add", folder, "--name", $"org/model{model}", "--licence", "MIT", "--force");
        }
        await WaitAsync("s from the first add until every model has five copies", watch, () =>
            ReadHealth() is var health && health.Count == models
            && health.TrueForAll(model => model.Counted >= Copies));
        Record("whole copies per model", ListHoldings().Count(IsWhole) / (double)models);
        var catalogueBytes = ReadHealth().Sum(model => (double)model.Bytes);
        Record("copies stored per model, by size", SumBytes(ListHoldings()) / catalogueBytes);
    }

    private async Task KillThirdAsync(int seed)
    {
        // The founder is always killed, because it has the original of every model.
        var others = _live.Keys.Skip(1).ToArray();
        new Random(seed).Shuffle(others);
        foreach (var site in others.Take(_live.Count / 3 - 1).Append(0))
        {
            await _live[site].DisposeAsync();
            _live.Remove(site);
        }
        var (watch, before) = (Stopwatch.StartNew(), ListHoldings());
        var left = before.GroupBy(model => model.Name).ToDictionary(model => model.Key, model => model.Count(IsWhole));
        for (var copies = 0; copies < Copies; copies++)
            Record($"models left with {copies} whole copies", left.Count(model => model.Value == copies));
        await WaitAsync("s from the kill until all nodes have noticed", watch, () => _live.Values.All(daemon =>
            daemon.Control.Status(new StatusRequest()).NodesOnline == _live.Count - 1));
        await WaitAsync("s from the kill until every surviving model has two copies", watch, () =>
            CountLiveCopies().Values.All(copies => copies != 1));
        Record("MB stored since the kill", (SumBytes(ListHoldings()) - SumBytes(before)) / 1e6);
        var surviving = CountLiveCopies().Where(model => model.Value > 0).Select(model => model.Key).ToList();
        Record("models lost", left.Count - surviving.Count);
        surviving.ForEach(Restore);
        Record("models restored and compared with the original", surviving.Count);
        Record(
            "MB of peak memory, largest daemon",
            _live.Values.Max(daemon => daemon.Process.GetMemoryBytes("VmHWM")) / 1e6);
    }

    private void Restore(string model)
    {
        var (original, restored) = (Path.Combine(work, Path.GetFileName(model)), Path.Combine(work, "restored"));
        Ask(_live.Keys.First(), "restore", model, restored);
        Command.GetOutput("/usr/bin/cmp", Path.Combine(original, "model.bin"), Path.Combine(restored, "model.bin"));
        Directory.Delete(restored, recursive: true);
    }

    private static double SumBytes(List<ModelInfo> holdings) => holdings.Sum(model => (double)model.BytesHeld);

    private static bool IsWhole(ModelInfo model) => model.SlicesHeld == model.Slices;

    /// <summary>Returns the models that each running daemon lists, with the slices that it holds.</summary>
    private List<ModelInfo> ListHoldings() =>
        [.. _live.Values.SelectMany(daemon => daemon.Control.List(new ListRequest()).Models)];

    /// <summary>
    /// Counts each model's copies on running daemons, as the minimum over its parts. The count of <c>health</c> would
    /// include the killed ones for a while.
    /// </summary>
    private Dictionary<string, int> CountLiveCopies()
    {
        var running = _live.Values.Select(daemon => daemon.Control.Status(new StatusRequest()).NodeId).ToList();
        return ReadHealth().ToDictionary(
            model => model.Name,
            model => _live.Values.First().Control.Why(new WhyRequest { Model = model.Name }).Slices
                .Min(slice => slice.Copies.Count(copy => !copy.Claim && running.Contains(copy.NodeId))));
    }

    private List<ModelHealth> ReadHealth() => [.. _live.Values.First().Control.Health(new HealthRequest()).Models];

    private string GetState(int site) => Path.Combine(work, $"n{site}");

    private JsonElement Ask(int site, params string[] command) => JsonSerializer.Deserialize<JsonElement>(
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]));

    private async Task WaitAsync(string figure, Stopwatch watch, Func<bool> isDone)
    {
        while (!isDone())
        {
            if (watch.Elapsed > cut)
                throw new TimeoutException(
                    $"more than {cut.TotalSeconds} {figure} (--cut): {Ask(_live.Keys.First(), "health")}");
            await Pause.WhileMeasuringAsync(_pollInterval);
        }
        Record(figure, watch.Elapsed.TotalSeconds);
    }

    private void Record(string figure, double value)
    {
        _figures[figure] = value;
        Console.WriteLine($"{value,8:0.##} {figure}");
    }
}
