using System.Diagnostics;
using WeightSwarm.Benchmarks.Idle;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Copies;

/// <summary>
/// Times a volunteer from <c>setup</c> until it holds every model of a network with default timers. All holders are
/// online, but too few for the target. The models are small, so the time is that of the waits. Target: 60 s.
/// </summary>
internal static class NewcomerBench
{
    private const int Copies = 5, FilesPerModel = 2, GoalSeconds = 60;

    /// <summary>Seconds from the start of <c>setup</c> until it ends, and until the first and the last copy.</summary>
    private sealed record Result(double SetupSeconds, double FirstSeconds, double Seconds);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "models", "holders", "days", "cut", "folder", "json");
        if (options.GetNumber("models", 1) < 1) throw new BenchUsageException("--models must be at least 1");
        if (options.GetNumber("holders", 1) is < 1 or >= Copies)
            throw new BenchUsageException($"--holders must be from 1 to {Copies - 1}");
        if (options.GetNumber("days", 0) is < 0 or > 365) throw new BenchUsageException("--days must be from 0 to 365");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");

        var result = MeasureAsync(options).GetAwaiter().GetResult();
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "newcomer", result);
        Console.WriteLine(
            $"`setup` took {result.SetupSeconds:0.0} s; the first model was held after {result.FirstSeconds:0.0} s, " +
            $"and the last after {result.Seconds:0.0} s " +
            $"(load average {File.ReadAllText("/proc/loadavg").Split(' ')[0]})");
        Console.WriteLine($"ours / {GoalSeconds} s {result.Seconds / GoalSeconds:0.00}, goal 1.00");
        return 0;
    }

    private static async Task<Result> MeasureAsync(BenchOptions options)
    {
        var (models, holders) = (options.GetNumber("models", 20), options.GetNumber("holders", 3));
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0);
        await using var network = new HomeNetwork(
            internet, scratch.Work, TimeSpan.FromSeconds(options.GetNumber("cut", 900)));
        for (var site = 0; site < holders; site++) await network.AddAsync(site);
        network.Create(Copies);
        foreach (var home in network.Homes) home.Ask("donate", "1GB", home.DonationFolder);
        var catalogue = new IdleCatalogue(models, FilesPerModel * models, Commits: 0)
        {
            Age = TimeSpan.FromDays(options.GetNumber("days", 3)),
        };
        await network.RestartAsync(whileStopped: () => catalogue.Plant(network.Homes.ConvertAll(home => home.State)));
        await network.WaitAsync("the holders to meet", () =>
            network.Homes[0].Daemon.Control.Health(new()).Models.Count(model => model.Whole == holders) == models);

        var (volunteer, invite) = (await network.AddAsync(holders), network.Invite());
        var watch = Stopwatch.StartNew();
        volunteer.Ask(
            "setup", "--invite", invite, "--donate", "1GB", "--folder", volunteer.DonationFolder, "--user", "none",
            "--yes");
        var setupSeconds = watch.Elapsed.TotalSeconds;
        await network.WaitAsync("the first model", () => volunteer.Status.SlicesHeld > 0);
        var firstSeconds = watch.Elapsed.TotalSeconds;
        await network.WaitAsync("all models", () => volunteer.Status.SlicesHeld >= models);
        return new Result(setupSeconds, firstSeconds, watch.Elapsed.TotalSeconds);
    }
}
