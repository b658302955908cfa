using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>Runs the layouts of <c>tests/bench lines</c>, and prints each one's ratios to its baselines.</summary>
internal static class LinesBench
{
    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "only", "bytes", "mbit", "rtt", "loss", "tcp", "rounds", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        if (options.GetNumber("rounds", 1) < 1) throw new BenchUsageException("--rounds must be at least 1");
        var layouts = options.GetText("only", "one,three,relay").Split(',').Distinct().Select(CreateLayout).ToList();
        var results = layouts.ToDictionary(
            layout => layout, layout => MeasureAsync(layout, options).GetAwaiter().GetResult());
        if (options.GetText("json", "") is { Length: > 0 } path)
            Report.Save(path, "lines", results.ToDictionary(result => result.Key.Name, result => result.Value));

        var exitCode = 0;
        foreach (var (layout, rounds) in results)
            foreach (var (ours, baseline, minRatio) in layout.Goals)
            {
                var ratio = Cost.Median(rounds.Select(round => round[ours].Rate / round[baseline].Rate));
                var rtt = Cost.Median(rounds.Select(round => round[ours].MedianRttMs));
                var isMet = ratio >= minRatio && rtt < LongLines.MaxRttMs;
                Console.WriteLine(
                    $"{layout.Name}: {ours} / {baseline} {ratio:0.00} (goal {minRatio:0.0}), " +
                    $"round trip {rtt:0} ms: {(isMet ? "met" : "missed")}");
                if (!isMet) exitCode = 1;
            }
        return exitCode;
    }

    private static ILineLayout CreateLayout(string name) => name switch
    {
        "one" => new EqualHoldersLayout(name, holders: 1, isRelayed: false),
        "three" => new EqualHoldersLayout(name, holders: 3, isRelayed: false),
        "relay" => new EqualHoldersLayout(name, holders: 1, isRelayed: true),
        "mixed" => new MixedHoldersLayout(name, isRelayedBest: false),
        "hidden" => new MixedHoldersLayout(name, isRelayedBest: true),
        _ => throw new BenchUsageException($"--only takes one, three, relay, mixed or hidden, not '{name}'"),
    };

    private static async Task<List<Dictionary<string, LineFigures>>> MeasureAsync(
        ILineLayout layout, BenchOptions options)
    {
        var folder = options.GetText("folder", Path.GetTempPath());
        var bytes = layout.SizeFactor * options.GetBytes("bytes", 24 << 20);
        using var files = new BenchFiles(folder, "model", shards: 2, bytes, weightsOnly: true);
        await using var lines = await LongLines.StartAsync(options);
        List<Dictionary<string, LineFigures>> rounds = [];
        while (rounds.Count < options.GetNumber("rounds", 1))
        {
            rounds.Add([]);
            await foreach (var (name, figures) in layout.RunAsync(lines, files, folder))
            {
                LongLines.Print(layout.Name, name, figures, files.Bytes);
                rounds[^1].Add(name, figures);
            }
        }
        return rounds;
    }
}
