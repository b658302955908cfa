using System.Diagnostics;
using WeightSwarm.Benchmarks.Follow;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Origin;

/// <summary>
/// Times each way of getting a model that a <see cref="DistantHub"/> still has, and aria2 with eight connections on
/// the same line. Every home has a slow uplink, so only the hub can fill a downlink. The daemons use default timers.
/// </summary>
internal sealed class OriginBench(BenchOptions options, ShapedInternet internet, DistantHub hub, string work)
{
    private const int Connections = 8, HomeCount = 5, FirstHomeSite = 10;
    private const string Restore = "restore", Copy = "copy", Endpoint = "endpoint", Homes = "homes";
    private const string Rival = "aria2", HomesRival = "aria2, one home";

    private static readonly Dictionary<string, double> _goals =
        new() { [Restore] = 1.25, [Copy] = 1.25, [Endpoint] = 1.5, [Homes] = 2.5 };

    // Nodes that have just met are still exchanging records and opening connections.
    private static readonly TimeSpan _rest = TimeSpan.FromSeconds(5);

    private readonly int _uplinkMbit = options.GetNumber("up", 20);
    private readonly TimeSpan _cut = TimeSpan.FromSeconds(options.GetNumber("cut", 900));
    private readonly List<Row> _rows = [];

    /// <param name="Name">What was timed.</param>
    /// <param name="Seconds">The time from the command's start.</param>
    /// <param name="WaitSeconds">The part of it before the hub began to send weights; null if it sent none.</param>
    /// <param name="Requests">The requests to the hub and its CDN.</param>
    /// <param name="HubBytes">The bytes that those sent.</param>
    /// <param name="PeakRequests">The most requests that one node had open at once.</param>
    private sealed record Row(
        string Name, double Seconds, double? WaitSeconds, int Requests, long HubBytes, int PeakRequests);

    private string Target => Path.Combine(work, "target");

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "only", "bytes", "shards", "latency", "each", "up", "down", "cut", "folder", "json");
        var only = options.GetText("only", string.Join(',', _goals.Keys)).Split(',');
        if (only.Except(_goals.Keys).FirstOrDefault() is { } unknown)
            throw new BenchUsageException($"--only takes {string.Join(", ", _goals.Keys)}, not '{unknown}'");
        foreach (var name in new[] { "shards", "each" })
            if (options.GetNumber(name, 1) < 1)
                throw new BenchUsageException($"--{name} must be at least 1");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        if (Command.TryGetOutput("sh", "-c", "command -v aria2c") is null)
            throw new BenchUsageException("aria2c is missing: run 'deploy/packages --tests'");

        var rows = MeasureAsync(options, only).GetAwaiter().GetResult();
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "origin", rows);
        foreach (var row in rows.Where(row => _goals.ContainsKey(row.Name)))
        {
            var rival = rows.First(one => one.Name == (row.Name == Homes ? HomesRival : Rival));
            Console.WriteLine($"{row.Name} / aria2 {row.Seconds / rival.Seconds:0.00}, goal {_goals[row.Name]}");
        }
        return 0;
    }

    private static async Task<List<Row>> MeasureAsync(BenchOptions options, string[] only)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0) { BurstKilobytes = 256 };
        var (bytes, shards) = (options.GetBytes("bytes", 800 << 20), options.GetNumber("shards", 4));
        // The copy and the endpoint each need a model of which the reader has nothing.
        var models = Enumerable.Range(0, only.Contains(Copy) && only.Contains(Endpoint) ? 2 : 1)
            .Select(number => MockLab.Write(scratch.Work, number, shards, bytes)).ToList();
        await using var hub = new DistantHub(
            models, TimeSpan.FromMilliseconds(options.GetNumber("latency", 100)), options.GetNumber("each", 10) * 1e6);
        await hub.StartAsync(internet);

        Console.WriteLine($"{GetBytes(models[0]) / 1e6:0.0} MB in {models[0].Paths.Count} files");
        Console.WriteLine("                 seconds  until the hub sends  requests  at once  models sent  load");
        var bench = new OriginBench(options, internet, hub, scratch.Work);
        if (only.Any(name => name != Homes)) await bench.MeasureReaderAsync(only, models[0], models[^1]);
        if (only.Contains(Homes)) await bench.MeasureHomesAsync(models[0]);
        return bench._rows;
    }

    private static long GetBytes(HubRepository model) =>
        model.Paths.Sum(path => new FileInfo(Path.Combine(model.Folder, path)).Length);

    private static void Donate(Home home, HubRepository model) =>
        home.Ask("donate", $"{4 * GetBytes(model) / 1_000_000_000 + 1}GB", home.DonationFolder);

    private static void Add(Home home, HubRepository model) =>
        home.Ask("add", model.Name, "--hub", DistantHub.Url, "--yes");

    private static bool Holds(Home home, HubRepository model) => home.Status.BytesHeld >= (ulong)GetBytes(model);

    /// <summary>One home holds the models, and another with an unlimited downlink gets them.</summary>
    private async Task MeasureReaderAsync(string[] only, HubRepository model, HubRepository loaded)
    {
        await using var network = new HomeNetwork(internet, work, _cut);
        var (holder, reader) = (await network.AddAsync(0, _uplinkMbit), await network.AddAsync(1, _uplinkMbit));
        network.Create(copies: 1);
        Donate(holder, model);
        await TimeAsync("add", model, () => Task.Run(() => Add(holder, model)));
        if (loaded != model) Add(holder, loaded);
        await network.WaitAsync("the reader to learn of the copies", () =>
            reader.Daemon.Control.Health(new()).Models.Count(one => one.Whole == 1)
            == (loaded == model ? 1 : 2));
        await Pause.WhileMeasuringAsync(_rest);

        await TimeAria2Async(Rival, reader, model);
        if (only.Contains(Restore))
            await TimeDownloadAsync(Restore, model, () => reader.Ask("restore", model.Name, Target));
        Donate(reader, model);
        if (only.Contains(Copy))
            await TimeAsync(Copy, model, () =>
            {
                reader.Ask("pin", model.Name);
                return network.WaitAsync("the copy", () => Holds(reader, model));
            });
        if (!only.Contains(Endpoint)) return;
        var url = $"http://127.0.0.1:{reader.Status.Ports.Http}/{loaded.Name}/resolve/main";
        // Like `hf download`, curl loads eight files at once.
        await TimeDownloadAsync(Endpoint, loaded, () => reader.Run(
        [
            "curl", "--silent", "--show-error", "--fail", "--location", "--retry", "20", "--parallel",
            "--parallel-immediate", "--parallel-max", $"{Connections}", "--create-dirs", "--output-dir", Target,
            "--remote-name-all", .. loaded.Paths.Select(path => $"{url}/{path}"),
        ]));
    }

    /// <summary>Times from the start of <c>add</c> until its home and four others each hold the model.</summary>
    private async Task MeasureHomesAsync(HubRepository model)
    {
        await using var network = new HomeNetwork(internet, work, _cut);
        for (var home = 0; home < HomeCount; home++)
            await network.AddAsync(FirstHomeSite + home, _uplinkMbit, options.GetNumber("down", 200));
        network.Create(copies: HomeCount);
        foreach (var home in network.Homes) Donate(home, model);
        // The first call to a daemon is slow, and must not be timed.
        foreach (var home in network.Homes) _ = home.Status;
        await Pause.WhileMeasuringAsync(_rest);

        await TimeAria2Async(HomesRival, network.Homes[0], model);
        List<string> stages = [];
        await TimeAsync(Homes, model, async () =>
        {
            var watch = Stopwatch.StartNew();
            Add(network.Homes[0], model);
            stages.Add($"`add` ended after {watch.Elapsed.TotalSeconds:0.0} s; homes held the model after");
            for (var copies = 1; copies <= HomeCount; copies++)
            {
                await network.WaitAsync(
                    $"copy {copies}", () => network.Homes.Count(home => Holds(home, model)) >= copies);
                stages.Add($"{watch.Elapsed.TotalSeconds:0.0}");
            }
        });
        Console.WriteLine($"  {string.Join(' ', stages)} s");
    }

    private Task TimeAria2Async(string name, Home home, HubRepository model)
    {
        var list = Path.Combine(work, "urls");
        File.WriteAllLines(
            list, model.Paths.Select(path => $"{DistantHub.Url}/{model.Name}/resolve/main/{path}\n out={path}"));
        var perFile = Math.Max(1, Connections / options.GetNumber("shards", 4));
        return TimeDownloadAsync(name, model, () => home.Run(
            "aria2c", "--no-conf", "--quiet", $"--max-concurrent-downloads={Connections}",
            $"--max-connection-per-server={perFile}", $"--split={perFile}", "--min-split-size=16M",
            "--file-allocation=none", $"--dir={Target}", $"--input-file={list}"));
    }

    /// <summary>Times a command that writes the model to <see cref="Target"/>, and checks the files' sizes.</summary>
    private async Task TimeDownloadAsync(string name, HubRepository model, Action download)
    {
        await TimeAsync(name, model, () => Task.Run(download));
        foreach (var path in model.Paths)
            if (new FileInfo(Path.Combine(Target, path)).Length != new FileInfo($"{model.Folder}/{path}").Length)
                throw new InvalidOperationException($"{name} did not download all of {path}");
        Directory.Delete(Target, recursive: true);
    }

    private async Task TimeAsync(string name, HubRepository model, Func<Task> action)
    {
        // Flush the previous row's writes so that they do not affect this measurement.
        Command.GetOutput("/bin/sync", "--file-system", work);
        hub.TakeTraffic();
        var started = Stopwatch.GetTimestamp();
        await action();
        var (seconds, traffic) = (Stopwatch.GetElapsedTime(started).TotalSeconds, hub.TakeTraffic());
        double? wait = traffic.FirstWeights is { } first ? Stopwatch.GetElapsedTime(started, first).TotalSeconds : null;
        _rows.Add(new Row(name, seconds, wait, traffic.Requests, traffic.Bytes, traffic.PeakRequests));
        Console.WriteLine(
            $"{name,-16}{seconds,8:0.0}{wait,21:0.0}{traffic.Requests,10}{traffic.PeakRequests,9}" +
            $"{(double)traffic.Bytes / GetBytes(model),13:0.00}{File.ReadAllText("/proc/loadavg").Split(' ')[0],6}");
    }
}
