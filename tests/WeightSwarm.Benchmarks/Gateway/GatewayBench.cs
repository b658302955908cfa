using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Gateway;

/// <summary>
/// Measures a gateway that holds nothing. One model is held behind symmetric NAT, for the speed and the memory. Three
/// more are on a holder with an open port, which a member copies alone, beside 40 torrent clients and beside 40 of the
/// gateway's visitors, who want a larger model from the same holder. No node has a rate limit, only its line.
/// </summary>
internal sealed class GatewayBench(ShapedInternet internet, string work, long bytes)
{
    private const int GatewaySite = 0, HiddenSite = 1, OpenSite = 2, MemberSite = 3, VisitorSite = 4;
    private const string File = "model-00001-of-00001.safetensors", Ip = "/usr/sbin/ip";

    private static readonly TimeSpan _cut = TimeSpan.FromMinutes(15), _slowReading = TimeSpan.FromSeconds(30);

    private readonly string[] _machines =
    [
        internet.AddServer(GatewaySite), internet.AddHome(HiddenSite), internet.AddServer(OpenSite),
        internet.AddServer(MemberSite), internet.AddServer(VisitorSite),
    ];

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "mbit", "rounds", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(options.GetNumber("mbit", 50));
        var result = new GatewayBench(internet, scratch.Work, options.GetBytes("bytes", 256 << 20))
            .MeasureAsync(options.GetNumber("rounds", 3)).GetAwaiter().GetResult();
        Console.WriteLine($"gateway / restore, medians: {result.RestoreSeconds / result.GatewaySeconds:0.00}");
        Console.WriteLine($"200 slow visitors add {result.AddedBytes / 1e6:0} MB");
        Console.WriteLine($"repair beside 40 torrent clients / alone: {result.BesideTorrents / result.Alone:0.00}");
        Console.WriteLine($"repair beside 40 gateway visitors / alone: {result.BesideGateway / result.Alone:0.00}");
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "gateway", result);
        return 0;
    }

    private async Task<Result> MeasureAsync(int rounds)
    {
        await using var gateway = await StartAsync(GatewaySite, "--gateway-port", "6895");
        await using var hidden = await StartAsync(HiddenSite);
        await using var open = await StartAsync(OpenSite);
        await using var member = await StartAsync(MemberSite);
        Ask(GatewaySite, "network", "create", "bench", "--copies", "1");
        var invite = RelayBench.ReadText(Ask(GatewaySite, "invite"), "invite");
        foreach (var site in new[] { HiddenSite, OpenSite, MemberSite }) Ask(site, "network", "join", invite);
        string[] models = ["hidden", "alone", "torrents", "visitors"];
        for (var i = 0; i < models.Length; i++) await AddAsync(i == 0 ? HiddenSite : OpenSite, models[i], i, bytes);
        // The gateway must still be fetching it when the repair ends.
        var popularBytes = 4 * bytes;
        await AddAsync(OpenSite, "popular", models.Length, popularBytes);

        var addedBytes = await MeasureMemoryAsync(gateway);
        var (gatewaySeconds, restoreSeconds) = await MeasureSpeedAsync(rounds);
        Ask(MemberSite, "donate", $"{4 * bytes >> 20}MiB", Path.Combine(work, "donation"));
        var alone = await RepairAsync("alone", crowd: null);
        var hash = FindModel(OpenSite, "alone").GetProperty("info_hash_v1").GetString()!;
        var torrents = await RepairAsync("torrents", StartCrowd(
            VisitorSite, "torrent", "40", ShapedInternet.GetServerAddress(OpenSite), hash, $"{bytes >> 20}"));
        var visitors = await RepairAsync(
            "visitors", StartCrowd(GatewaySite, "http", "40", GetUrl("127.0.0.1", "popular"), $"{popularBytes}", "0"));
        return new Result(gatewaySeconds, restoreSeconds, addedBytes, alone, torrents, visitors);
    }

    private async Task AddAsync(int site, string model, int number, long size)
    {
        using var files = new BenchFiles(work, model, shards: 1, size + number);
        Directory.Move(files.Folder, Path.Combine(work, model));
        var id = RelayBench.ReadText(Ask(site, "status"), "node_id");
        if (number < 2) await RelayBench.RetryAsync(() => Ask(GatewaySite, "network", "curator", "add", id));
        await RelayBench.RetryAsync(() => Ask(
            site, "add", Path.Combine(work, model), "--name", $"org/{model}", "--licence", "MIT", "--force"));
        foreach (var other in new[] { GatewaySite, MemberSite })
            await RelayBench.RetryAsync(() => Ask(other, "show", $"org/{model}"));
    }

    /// <summary>Returns the gateway's peak memory with the visitors, less its memory before any.</summary>
    private async Task<long> MeasureMemoryAsync(DaemonProcess gateway)
    {
        var restBytes = gateway.Process.GetMemoryBytes("VmRSS");
        await using var crowd = StartCrowd(
            GatewaySite, "http", "200", GetUrl("127.0.0.1", "hidden"), $"{bytes}", "10000");
        await crowd.WaitForLineAsync("ready").WaitAsync(_cut);
        await Pause.WhileMeasuringAsync(_slowReading);
        var peakBytes = gateway.Process.GetMemoryBytes("VmHWM");
        Console.WriteLine($"memory    {restBytes / 1e6:0} MB at rest, {peakBytes / 1e6:0} MB at peak");
        return peakBytes - restBytes;
    }

    private async Task<(double Gateway, double Restore)> MeasureSpeedAsync(int rounds)
    {
        var (downloads, restores) = (new List<double>(), new List<double>());
        var (url, target) = (GetUrl(ShapedInternet.GetServerAddress(GatewaySite), "hidden"), Path.Combine(work, "got"));
        var buffer = Path.Combine(GetState(GatewaySite), "gateway-buffer");
        for (var round = 0; round < rounds; round++)
        {
            // Buffered pieces would make the download faster, and their fetches the restore slower.
            while (Directory.EnumerateFiles(buffer).Any()) await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1));
            downloads.Add(Time(() => Command.GetOutput(
                Ip, "netns", "exec", _machines[VisitorSite], "curl", "-fsS",
                "--noproxy", "*", "-o", "/dev/null", url)));
            restores.Add(Time(() => Ask(MemberSite, "restore", "org/hidden", target)));
            Directory.Delete(target, recursive: true);
            Console.WriteLine($"download  {downloads[^1]:0.0} s through the gateway, {restores[^1]:0.0} s by restore");
        }
        return (Cost.Median(downloads), Cost.Median(restores));
    }

    /// <summary>Returns the seconds from the planner's decision to the complete copy. Stops the crowd.</summary>
    private async Task<double> RepairAsync(string model, PeerProcess? crowd)
    {
        await using var stopped = crowd;
        if (crowd is not null) await crowd.WaitForLineAsync("bytes").WaitAsync(_cut);
        var pinned = Stopwatch.GetTimestamp();
        Ask(MemberSite, "pin", $"org/{model}");
        while (JsonSerializer.Deserialize<JsonElement>(Ask(MemberSite, "status"))
            .GetProperty("slices_fetching").GetInt32() == 0)
        {
            if (Stopwatch.GetElapsedTime(pinned) > _cut) throw new TimeoutException($"{model} was not planned");
            await Pause.WhileMeasuringAsync(TimeSpan.FromMilliseconds(200));
        }
        var (started, before) = (Stopwatch.GetTimestamp(), CountReceived());
        Console.WriteLine($"planned   after {Stopwatch.GetElapsedTime(pinned).TotalSeconds:0.0} s");
        while (FindModel(MemberSite, model) is var held
            && held.GetProperty("slices_held").GetInt32() < held.GetProperty("slices").GetInt32())
        {
            if (Stopwatch.GetElapsedTime(started) > _cut) throw new TimeoutException($"{model} was not copied");
            await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1));
        }
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        Console.WriteLine($"repair    {seconds:0.0} s, {model}; the crowd got {(CountReceived() - before) / 1e6:0} MB");
        return seconds;

        long CountReceived() => long.Parse(
            crowd?.FindLast(line => line.StartsWith("bytes ", StringComparison.Ordinal))?.Split(' ')[1] ?? "0",
            CultureInfo.InvariantCulture);
    }

    private JsonElement FindModel(int site, string model) => JsonSerializer.Deserialize<JsonElement>(Ask(site, "ls"))
        .GetProperty("models").EnumerateArray().Single(one => one.GetProperty("name").GetString() == $"org/{model}");

    private PeerProcess StartCrowd(int site, params string[] arguments) =>
        new(Ip, ["netns", "exec", _machines[site], "/usr/bin/python3", GetScript(), .. arguments]);

    private Task<DaemonProcess> StartAsync(int site, params string[] options) =>
        DaemonProcess.StartInNamespaceAsync(_machines[site], GetState(site), options);

    private string GetState(int site) => Path.Combine(work, $"n{site}");

    private string Ask(int site, params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

    private static string GetUrl(string host, string model) => $"http://{host}:6895/org/{model}/resolve/main/{File}";

    private static string GetScript([System.Runtime.CompilerServices.CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "visitors.py");

    private static double Time(Action action)
    {
        var started = Stopwatch.GetTimestamp();
        action();
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    /// <summary>The last three figures are the seconds of each repair.</summary>
    private sealed record Result(
        double GatewaySeconds, double RestoreSeconds, long AddedBytes, double Alone, double BesideTorrents,
        double BesideGateway);
}
