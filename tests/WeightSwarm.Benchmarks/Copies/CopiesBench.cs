using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Copies;

/// <summary>
/// Times copying a model from one folder to three machines: with three daemons that have just started and use the
/// default timers and slice size, and with three plain libtorrent clients. Both times include hashing the folder.
/// Target: no longer than libtorrent's time.
/// </summary>
internal static class CopiesBench
{
    private const int Machines = 3, Shards = 4;
    private const string Model = "org/model";

    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(250);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "mbit", "rounds", "cut", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        if (options.GetNumber("rounds", 1) < 1) throw new BenchUsageException("--rounds must be at least 1");
        var rounds = MeasureAsync(options).GetAwaiter().GetResult();
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "copies", rounds);
        var ours = Cost.Median(rounds.Select(round => round.Ours.Seconds));
        var theirs = Cost.Median(rounds.Select(round => round.Libtorrent.Seconds));
        Console.WriteLine(
            $"ours / libtorrent, medians: {ours:0.0} s / {theirs:0.0} s = {ours / theirs:0.00}; " +
            $"goal 1.00: {(ours <= theirs ? "met" : "missed")}");
        return ours <= theirs ? 0 : 1;
    }

    private static async Task<List<Round>> MeasureAsync(BenchOptions options)
    {
        var folder = options.GetText("folder", Path.GetTempPath());
        var cut = TimeSpan.FromSeconds(options.GetNumber("cut", 1800));
        using var files = new BenchFiles(
            folder, "model", Shards, options.GetBytes("bytes", 6_000_000_000), weightsOnly: true);
        using var internet = new ShapedInternet(options.GetNumber("mbit", 0));
        var machines = Enumerable.Range(0, Machines).Select(internet.AddServer).ToList();
        List<Round> rounds = [];
        while (rounds.Count < options.GetNumber("rounds", 1))
            rounds.Add(new Round(
                await RunAsync("libtorrent", work => CopyWithLibtorrentAsync(machines, files, work, cut)),
                await RunAsync("weightswarm", work => CopyWithDaemonsAsync(machines, files, work, cut))));
        return rounds;

        async Task<Timing> RunAsync(string name, Func<string, Task<Timing>> copy)
        {
            using var scratch = new Scratch(folder);
            // Flush the previous run's writes so that they do not affect this measurement.
            Command.GetOutput("/bin/sync");
            files.Warm();
            var busyBefore = ReadBusySeconds();
            var timing = await copy(scratch.Work);
            Console.WriteLine(
                $"{name,-12} hashed after {timing.HashedSeconds:0.0} s, three copies after {timing.Seconds:0.0} s, " +
                $"{ReadBusySeconds() - busyBefore:0} CPU seconds " +
                $"(load average {File.ReadAllText("/proc/loadavg").Split(' ')[0]})");
            return timing;
        }
    }

    /// <summary>Returns the time for which all of the machine's processors have been busy since it started.</summary>
    private static double ReadBusySeconds()
    {
        const int idle = 3, ioWait = 4, counted = 7, ticksPerSecond = 100;
        var ticks = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1).Take(counted).Select(field => double.Parse(field, CultureInfo.InvariantCulture)).ToList();
        return (ticks.Sum() - ticks[idle] - ticks[ioWait]) / ticksPerSecond;
    }

    private static async Task<Timing> CopyWithDaemonsAsync(
        List<string> machines, BenchFiles files, string work, TimeSpan cut)
    {
        string GetState(int site) => Path.Combine(work, $"n{site}");
        string Ask(int site, params string[] command) =>
            Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

        await using var first = await DaemonProcess.StartInNamespaceAsync(machines[0], GetState(0));
        await using var second = await DaemonProcess.StartInNamespaceAsync(machines[1], GetState(1));
        await using var third = await DaemonProcess.StartInNamespaceAsync(machines[2], GetState(2));
        Ask(0, "network", "create", "bench", "--copies", $"{Machines}");
        var invite = JsonSerializer.Deserialize<JsonElement>(Ask(0, "invite")).GetProperty("invite").GetString()!;
        for (var site = 1; site < Machines; site++)
        {
            Ask(site, "network", "join", invite);
            // Ample space: when it is scarce, nodes deliberately take turns.
            Ask(site, "donate", $"{2 * files.Bytes / 1_000_000_000 + 1}GB", Path.Combine(work, $"donation{site}"));
        }

        var watch = Stopwatch.StartNew();
        Ask(0, "add", files.Folder, "--name", Model, "--licence", "MIT", "--force");
        var hashed = watch.Elapsed.TotalSeconds;
        // The copies count when the node that added the model has learned of them.
        await WaitAsync(
            () => first.Control.Health(new HealthRequest()).Models.Any(model => model.Whole == Machines), watch, cut,
            () => $"the daemons: {Ask(1, "plan")}{Ask(2, "plan")}");
        return new Timing(hashed, watch.Elapsed.TotalSeconds);
    }

    private static async Task<Timing> CopyWithLibtorrentAsync(
        List<string> machines, BenchFiles files, string work, TimeSpan cut)
    {
        var torrent = Path.Combine(work, "model.torrent");
        PeerProcess Start(int site, string folder, params string[] more) => new(
            "/usr/sbin/ip",
            ["netns", "exec", machines[site], "/usr/bin/python3", EngineBenchClient.ScriptPath, torrent, folder,
                ShapedInternet.GetServerAddress(site), .. more]);
        async Task<string> GetEndpointAsync(PeerProcess peer, int site)
        {
            await peer.WaitForLineAsync("ready");
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{ShapedInternet.GetServerAddress(site)} {peer.Find("port")!.Split(' ')[1]}");
        }

        var watch = Stopwatch.StartNew();
        await using var first = Start(0, files.Root, Path.GetFileName(files.Folder));
        var seed = await GetEndpointAsync(first, 0);
        var hashed = watch.Elapsed.TotalSeconds;
        await using var second = Start(1, Path.Combine(work, "second"));
        await using var third = Start(2, Path.Combine(work, "third"));
        var other = await GetEndpointAsync(second, 1);
        await third.WaitForLineAsync("ready");
        second.WriteLine($"connect {seed}");
        third.WriteLine($"connect {seed}");
        third.WriteLine($"connect {other}");
        await WaitAsync(
            () => second.Find("finished") is not null && third.Find("finished") is not null, watch, cut,
            () => $"libtorrent: {second.Tail}; {third.Tail}");
        return new Timing(hashed, watch.Elapsed.TotalSeconds);
    }

    private static async Task WaitAsync(Func<bool> isDone, Stopwatch watch, TimeSpan cut, Func<string> describe)
    {
        while (!isDone())
        {
            if (watch.Elapsed > cut)
                throw new TimeoutException($"no three copies after {cut.TotalSeconds} s (--cut) with {describe()}");
            await Pause.WhileMeasuringAsync(_pollInterval);
        }
    }

    /// <summary>Seconds from the start until the folder is hashed, and until all three copies exist.</summary>
    private sealed record Timing(double HashedSeconds, double Seconds);

    private sealed record Round(Timing Libtorrent, Timing Ours);
}
