using System.Globalization;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Models;

/// <summary>
/// Measures a daemon's startup time, idle CPU use and memory with thousands of models that it serves from their
/// owner's folders. Targets for 2,000 models: 30 s, 2% of a core, 400 MB.
/// </summary>
internal static class ModelsBench
{
    private const int WeightBytes = 300_000;

    private sealed record Result(
        int Models, double AddSeconds, double IdleShare, double StopSeconds, double StartSeconds,
        double IdleShareAfterRestart, long ResidentBytes, long AnonymousBytes);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "models", "seconds", "folder", "json");
        // Keep the name short: the control socket's path length is limited.
        var name = $"weightswarm-models-{Guid.NewGuid():N}"[..30];
        var root = Path.Combine(options.GetText("folder", Path.GetTempPath()), name);
        try
        {
            var idle = TimeSpan.FromSeconds(options.GetNumber("seconds", 60));
            var result = MeasureAsync(root, options.GetNumber("models", 2000), idle).GetAwaiter().GetResult();
            Print(result);
            if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "models", result);
            return 0;
        }
        finally
        {
            if (Directory.Exists(root)) Directory.Delete(root, recursive: true);
        }
    }

    private static async Task<Result> MeasureAsync(string root, int models, TimeSpan idle)
    {
        var state = Path.Combine(root, "state");
        CreateModels(root, models);
        var (first, _) = await DaemonProcess.StartAsync(state);
        TimeSpan stop;
        double share, seconds;
        await using (first)
        {
            await first.Control.CreateNetworkAsync(
                new CreateNetworkRequest { Name = "bench", Copies = 2, Domains = "node" });
            var from = TimeProvider.System.GetTimestamp();
            for (var i = 0; i < models; i++)
            {
                await AddAsync(first, root, i);
                if (i % 100 == 99) Console.Error.WriteLine($"{i + 1} of {models} added");
            }
            seconds = TimeProvider.System.GetElapsedTime(from).TotalSeconds;
            share = await first.Process.MeasureCpuShareAsync(idle);
            stop = await first.StopAsync();
        }
        var (second, start) = await DaemonProcess.StartAsync(state);
        await using (second)
        {
            await WaitUntilHeldAsync(second, models);
            await second.Process.WaitUntilSettledAsync(TimeSpan.FromMinutes(1));
            var later = await second.Process.MeasureCpuShareAsync(idle);
            return new Result(
                models, seconds, share, stop.TotalSeconds, start.TotalSeconds, later,
                second.Process.GetMemoryBytes("VmRSS"), second.Process.GetMemoryBytes("RssAnon"));
        }
    }

    /// <summary>Adds one model in place.</summary>
    private static async Task AddAsync(DaemonProcess daemon, string root, int model)
    {
        using var call = daemon.Control.Add(
            new AddRequest { Path = GetFolder(root, model), Name = $"bench/m{model}", Licence = "MIT" });
        ModelInfo? added = null;
        while (await call.ResponseStream.MoveNext(default)) added = call.ResponseStream.Current.Result?.Model ?? added;
        if (added is null) throw new InvalidOperationException($"model {model} was not added");
    }

    /// <summary>Waits until the daemon holds the given number of single-slice models.</summary>
    private static async Task WaitUntilHeldAsync(DaemonProcess daemon, int models)
    {
        while (true)
        {
            var status = await daemon.Control.StatusAsync(new StatusRequest());
            if (status.SlicesHeld == models) return;
            await Pause.BetweenPollsAsync();
        }
    }

    /// <summary>Creates model folders with one small weight file each.</summary>
    private static void CreateModels(string root, int models)
    {
        var random = new Random(20_260_101);
        var weights = new byte[WeightBytes];
        for (var i = 0; i < models; i++)
        {
            Directory.CreateDirectory(GetFolder(root, i));
            random.NextBytes(weights);
            File.WriteAllBytes(Path.Combine(GetFolder(root, i), "weights.bin"), weights);
            File.WriteAllText(Path.Combine(GetFolder(root, i), "config.json"), "{}");
        }
    }

    private static string GetFolder(string root, int model) =>
        Path.Combine(root, "models", model.ToString(CultureInfo.InvariantCulture));

    private static void Print(Result r)
    {
        Console.WriteLine($"{r.Models} models added in {r.AddSeconds:0} s, stopped in {r.StopSeconds:0.0} s");
        Console.WriteLine($"idle after adding {r.IdleShare:P2} of a core");
        PrintRow("start", $"{r.StartSeconds:0.0} s", r.StartSeconds / 30);
        PrintRow("idle", $"{r.IdleShareAfterRestart:P2} of a core", r.IdleShareAfterRestart / 0.02);
        PrintRow("resident memory", $"{r.ResidentBytes / 1e6:0} MB", r.ResidentBytes / 400e6);
        Console.WriteLine($"of which anonymous memory {r.AnonymousBytes / 1e6:0} MB");
    }

    private static void PrintRow(string label, string measured, double shareOfLimit) =>
        Console.WriteLine($"{label,-16} {measured,20} {shareOfLimit,6:0.00} of the limit");
}
