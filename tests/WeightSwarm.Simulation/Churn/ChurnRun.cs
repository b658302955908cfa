using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// The churn command: simulates a catalogue on machines that come, go and die, under the daemon's policy and under
/// simple ones, with the same machines for each.
/// </summary>
internal static class ChurnRun
{
    public static readonly IReadOnlyList<(string Name, Func<ChurnWorld, ChurnPolicy> Make)> Policies =
    [
        ("ours", world => new DaemonPolicy(world)),
        ("upgraded", world => new DaemonPolicy(world) { StartsScattered = true }),
        ("groups", world => new GroupPolicy(world)),
        ("at-once", world => new EagerPolicy(world)),
        ("by-free-space", world => new FreeSpacePolicy(world)),
    ];

    /// <summary>
    /// Returns 1 if the daemon's policy lost a model other than by simultaneous failure of its holders, 2 for
    /// invalid arguments, and otherwise 0.
    /// </summary>
    public static int Run(string[] args, TextWriter output, TextWriter errors)
    {
        if (ChurnOptions.Parse(args) is not { } options)
        {
            errors.WriteLine(Help.GetText("churn"));
            return 2;
        }
        var runs = EnumerateSeeds(options).SelectMany(seed => Policies
            .Where(p => options.Policy == "all" || options.Policy.Split(',').Contains(p.Name))
            .Select(policy => (Seed: seed, Policy: policy)));
        var results = runs.AsParallel().AsOrdered().WithMergeOptions(ParallelMergeOptions.NotBuffered)
            .WithDegreeOfParallelism(options.Jobs)
            .Select(run => Measure(options.Setting, run.Seed, run.Policy.Name, run.Policy.Make))
            .AsEnumerable().Select(result => PrintResult(result, output)).ToList();
        ChurnTable.Write(results, output);
        if (options.JsonFile is { } file) JsonReport.Write(results, file);
        return results.Exists(r => r.Failure is not null) ? 1 : 0;
    }

    private static IEnumerable<ulong> EnumerateSeeds(ChurnOptions options)
    {
        for (var seed = options.FirstSeed; seed <= options.LastSeed; seed++) yield return seed;
    }

    private static RunResult PrintResult(RunResult result, TextWriter output)
    {
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{result.Scenario} seed {result.Seed}: {result.Failure ?? "done"}, {result.RealMs / 1000} s, " +
            $"{result.Figures["events"]} events, {result.PeakMiB} MiB"));
        output.Flush();
        return result;
    }

    /// <summary>Runs one policy with one seed.</summary>
    public static RunResult Measure(
        ChurnSettings setting, ulong seed, string policy, Func<ChurnWorld, ChurnPolicy> make)
    {
        var (watch, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
        var world = new ChurnWorld(setting, seed, make);
        var initial = ChurnReport.ComputeFill(world);
        world.Run();
        var figures = ChurnReport.Build(world, initial);
        var lost = world.Figures.ModelsLost - world.Figures.ModelsLostSimultaneously;
        var failure = policy == "ours" && lost > 0 ? $"{lost} models lost" : null;
        return new RunResult(
            $"churn {setting.Scenario.ToString().ToLowerInvariant()} {policy}", seed, setting.Nodes, failure,
            new string('0', 64), world.NowMs, watch.ElapsedMilliseconds,
            (long)(Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds, 0, Runner.GetPeakMiB(), figures);
    }
}

/// <summary>Options of the churn command.</summary>
internal sealed record ChurnOptions(
    ulong FirstSeed, ulong LastSeed, ChurnSettings Setting, string Policy, int Jobs, string? JsonFile)
{
    public static ChurnOptions? Parse(string[] args)
    {
        var options = new ChurnOptions(1, 1, ChurnSettings.Mixed, "all", 1, null);
        for (var i = 0; i + 1 < args.Length; i += 2)
            if (options.With(args[i], args[i + 1]) is { } next) options = next;
            else return null;
        return args.Length % 2 == 0 ? options : null;
    }

    private ChurnOptions? With(string name, string value) => name switch
    {
        "--seeds" => RunOptions.TryParseSeeds(value, out var first, out var last)
            ? this with { FirstSeed = first, LastSeed = last } : null,
        "--nodes" => ParseNumber(value, 20, 100_000) is { } n ? this with { Setting = Setting with { Nodes = n } }
            : null,
        "--slices" => ParseNumber(value, 1, 10_000_000) is { } s
            ? this with { Setting = Setting with { Slices = s } } : null,
        "--days" => ParseNumber(value, 1, 36_500) is { } d ? this with { Setting = Setting with { Days = d } } : null,
        "--setting" => ChurnSettings.ParseScenario(value) is { } story
            ? this with { Setting = Setting with { Scenario = story } } : null,
        "--policy" => value == "all" || value.Split(',').All(one => ChurnRun.Policies.Any(p => p.Name == one))
            ? this with { Policy = value } : null,
        "--sizes" => value is "mixed" or "equal" ? this with { Setting = Setting with { IsMixed = value == "mixed" } }
            : null,
        "--jobs" => ParseNumber(value, 1, 64) is { } jobs ? this with { Jobs = jobs } : null,
        "--json" => value.Length > 0 ? this with { JsonFile = value } : null,
        _ => null,
    };

    private static int? ParseNumber(string text, int min, int max) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number : null;
}
