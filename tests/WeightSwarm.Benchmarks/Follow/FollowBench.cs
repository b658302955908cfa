using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>
/// Compares the backfill of a followed organisation with <c>hf download</c> on one throttled mock hub, and then
/// measures rounds in which no rule finds anything new. Targets: 0.9 of hf's speed, and one CPU-second per round.
/// </summary>
internal sealed class FollowBench(BenchOptions options, HubUnderTest hub, DaemonProcess daemon, string state)
{
    private const int IdleRounds = 5;

    private sealed record IdleRound(int Rules, int Repositories, int Requests, double CpuSeconds);

    private sealed record Result(int Models, long Bytes, int Mbit, double HfSeconds, Cost Ours, List<IdleRound> Idle);

    private static string Hf => $"{Environment.GetEnvironmentVariable("CLIENTS_UNDER_TEST")}/bin/hf";

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "models", "bytes", "mbit", "latency", "jobs", "rules", "listed", "cut", "folder", "json");
        foreach (var name in new[] { "models", "mbit", "jobs", "rules" })
            if (options.GetNumber(name, 1) < 1)
                throw new BenchUsageException($"--{name} must be at least 1");
        if (!File.Exists(Hf))
            throw new BenchUsageException($"{Hf} is missing: run 'tests/run --clients', or set CLIENTS_UNDER_TEST");
        // hf would contact its vendor's servers.
        if (Privileges.CanUseNamespaces && NetworkNamespace.Enter("follow", arguments) is { } code) return code;
        if (!NetworkNamespace.IsInside) throw new BenchUsageException("its network namespace needs root and unshare");
        NetworkNamespace.SetUp();

        var result = RunAsync(options).GetAwaiter().GetResult();
        Print(result);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "follow", result);
        return 0;
    }

    private static async Task<Result> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        var models =
            MockLab.Create(scratch.Work, options.GetNumber("models", 200), options.GetBytes("bytes", 2L << 30));
        var bytes = models.Sum(model => MeasureFolder(model.Folder));
        var (mbit, latencyMs) = (options.GetNumber("mbit", 200), options.GetNumber("latency", 20));
        await using var hub = await HubUnderTest.StartAsync([.. models]);
        hub.Misbehave = new ThrottledHub(models, mbit * 1e6 / 8, TimeSpan.FromMilliseconds(latencyMs)).HandleAsync;
        var hfSeconds = DownloadWithHf(hub, models, Path.Combine(scratch.Work, "hf"), options.GetNumber("jobs", 4));

        // Keep the name short: the control socket's path length is limited.
        var state = Directory.CreateTempSubdirectory("wsb-").FullName;
        try
        {
            await using var daemon = (await DaemonProcess.StartAsync(state)).Daemon;
            var bench = new FollowBench(options, hub, daemon, state);
            var donation = Directory.CreateDirectory(Path.Combine(scratch.Work, "donation")).FullName;
            bench.Ask("network", "create", "bench", "--copies", "1", "--domains", "node");
            bench.Ask("donate", $"{bytes * 2 / 1_000_000 + models.Count * 10}MB", donation);
            var ours = await bench.BackfillAsync(models.Count);
            return new Result(models.Count, bytes, mbit, hfSeconds, ours, await bench.MeasureIdleRoundsAsync(models));
        }
        finally
        {
            Directory.Delete(state, recursive: true);
        }
    }

    /// <summary>Returns the seconds taken. Several processes run at once, which hides Python's startup time.</summary>
    private static double DownloadWithHf(HubUnderTest hub, List<HubRepository> models, string home, int jobs)
    {
        var list = Path.Combine(Directory.CreateDirectory(home).FullName, "models");
        File.WriteAllLines(list, models.Select(model => model.Name));
        Command.GetOutput("/bin/sync");
        var started = Stopwatch.GetTimestamp();
        Command.GetOutput(
            "env", "--ignore-environment", $"HOME={home}", $"HF_ENDPOINT={hub.Url}", "HF_HUB_DISABLE_XET=1",
            "HF_HUB_DISABLE_UPDATE_CHECK=1", "HF_HUB_DISABLE_TELEMETRY=1",
            "xargs", $"--arg-file={list}", $"--max-procs={jobs}", "-I{}",
            Hf, "download", "{}", "--quiet", "--local-dir", $"{home}/{{}}");
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        if (models.Find(one => MeasureFolder(Path.Combine(home, one.Name)) != MeasureFolder(one.Folder)) is { } partial)
            throw new InvalidOperationException($"hf did not download all of {partial.Name}");
        Directory.Delete(home, recursive: true);
        Console.Error.WriteLine($"hf download: {seconds:0.0} s");
        return seconds;
    }

    private async Task<Cost> BackfillAsync(int models)
    {
        Command.GetOutput("/bin/sync");
        var (clock, cpu) = (Stopwatch.StartNew(), daemon.Process.GetCpuSeconds());
        Ask("follow", MockLab.Name, "--hub", hub.Url, "--yes");
        await foreach (var _ in Pause.Every(TimeSpan.FromMilliseconds(500), CancellationToken.None))
        {
            var reply = Ask("follow");
            if (Count(reply, "preserved") == models) break;
            if (Count(reply, "skipped") > 0 || clock.Elapsed.TotalSeconds > options.GetNumber("cut", 600))
                throw new InvalidOperationException($"the backfill did not finish: {reply}\n{daemon.Process.Tail}");
        }
        return new Cost(clock.Elapsed.TotalSeconds, daemon.Process.GetCpuSeconds() - cpu);
    }

    /// <summary>Follows more organisations, whose repositories have too few likes, and checks all rules.</summary>
    private async Task<List<IdleRound>> MeasureIdleRoundsAsync(List<HubRepository> preserved)
    {
        var (labs, listed) = (options.GetNumber("rules", 50) - 1, options.GetNumber("listed", 2000));
        for (var lab = 0; lab < labs; lab++)
        {
            for (var number = preserved.Count + lab; number < listed; number += labs)
                hub.Add(preserved[0] with { Name = $"other{lab}/model-{number}", Commit = $"{number:x40}" });
            Ask("follow", $"other{lab}", "--hub", hub.Url, "--yes", "--min-likes", "1");
        }
        await daemon.Process.WaitUntilSettledAsync(TimeSpan.FromMinutes(2));

        var rounds = new List<IdleRound>();
        while (rounds.Count < IdleRounds)
        {
            var (requests, cpu) = (hub.Log.Count, daemon.Process.GetCpuSeconds());
            var reply = Ask("follow", "--now");
            // Planning and saving may continue after the reply.
            await daemon.Process.WaitUntilSettledAsync(TimeSpan.FromMinutes(2));
            var round = new IdleRound(
                reply.GetProperty("rules").GetArrayLength(), Count(reply, "preserved") + Count(reply, "skipped"),
                hub.Log.Count - requests, daemon.Process.GetCpuSeconds() - cpu);
            if (round.Requests < round.Rules) throw new InvalidOperationException($"some rules did not run: {round}");
            rounds.Add(round);
        }
        return rounds;
    }

    private JsonElement Ask(params string[] command) =>
        JsonElement.Parse(Command.GetOutput(DaemonProcess.Executable, ["--state", state, "--json", .. command]));

    private static int Count(JsonElement reply, string field) =>
        reply.GetProperty("rules").EnumerateArray().Sum(rule => rule.GetProperty(field).GetInt32());

    private static long MeasureFolder(string folder) => new DirectoryInfo(folder).GetFiles().Sum(file => file.Length);

    private static void Print(Result result)
    {
        var (megabytes, (ours, cpu), idle) = (result.Bytes / 1e6, result.Ours, result.Idle[^1]);
        Console.WriteLine($"{result.Models} repositories, {megabytes:0} MB, {result.Mbit} Mbit/s");
        Console.WriteLine("program       seconds    MB/s   of the link");
        foreach (var (name, seconds) in new[] { ("hf download", result.HfSeconds), ("weightswarm", ours) })
            Console.WriteLine(
                $"{name,-12}{seconds,9:0.0}{megabytes / seconds,8:0.0}{megabytes * 8 / seconds / result.Mbit,14:0.00}");
        Console.WriteLine($"the daemon used {cpu * 1000 / result.Models:0} ms of CPU per repository");
        Console.WriteLine(
            $"idle round of {idle.Rules} rules, {idle.Repositories} repositories and {idle.Requests} requests: "
            + $"{Cost.Median(result.Idle.Select(round => round.CpuSeconds)):0.00} s of CPU "
            + $"(at most {result.Idle.Max(round => round.CpuSeconds):0.00}); goal 1.00");
        Console.WriteLine($"relative to hf download {result.HfSeconds / ours:0.00}; goal 0.90");
    }
}
