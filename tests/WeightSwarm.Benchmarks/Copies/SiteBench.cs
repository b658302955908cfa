using System.Diagnostics;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Copies;

/// <summary>
/// Times <c>restore --from URL</c> from a daemon, and a plain libtorrent client that fetches the same torrent from
/// another. Both times run from the start of the process until the files are flushed to disk. Target: 0.9 of
/// libtorrent's rate.
/// </summary>
internal static class SiteBench
{
    private const double Goal = 0.9;
    private const string Model = "org/model", TorrentName = "org--model";
    private static readonly string _server = ShapedInternet.GetServerAddress(0);

    private sealed record Round(double LibtorrentSeconds, double OurSeconds);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "mbit", "rounds", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        if (options.GetNumber("rounds", 3) < 1) throw new BenchUsageException("--rounds must be at least 1");

        var rounds = MeasureAsync(options).GetAwaiter().GetResult();
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "site", rounds);
        var ratios = rounds.ConvertAll(round => round.LibtorrentSeconds / round.OurSeconds);
        Console.WriteLine(
            $"ours / libtorrent {Cost.Median(ratios):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00}), goal {Goal}");
        return Cost.Median(ratios) >= Goal ? 0 : 1;
    }

    private static async Task<List<Round>> MeasureAsync(BenchOptions options)
    {
        var folder = options.GetText("folder", Path.GetTempPath());
        using var files = new BenchFiles(
            folder, TorrentName, shards: 4, options.GetBytes("bytes", 4L << 30), weightsOnly: true);
        using var scratch = new Scratch(folder);
        using var internet = new ShapedInternet(options.GetNumber("mbit", 1000));
        var (server, visitor) = (internet.AddServer(0), internet.AddServer(1));
        string At(string name) => Path.Combine(scratch.Work, name);
        void Ask(params string[] command) =>
            Command.GetOutput(DaemonProcess.Executable, ["--state", At("state"), "--json", .. command]);

        await using var daemon = await DaemonProcess.StartInNamespaceAsync(server, At("state"));
        Ask("network", "create", "bench", "--copies", "1");
        Ask("add", files.Folder, "--name", Model, "--licence", "MIT", "--force");
        Ask("show", Model, "--torrent", At("model.torrent"));
        Ask("publish", At("site"), "--seeder", $"{_server}:6891");
        await using var web = StartPython(server, "-um", "http.server", "-b", _server, "-d", At("site"), "80");
        await using var seeder = StartPython(
            server, EngineBenchClient.ScriptPath, At("model.torrent"), files.Root, _server);
        await web.WaitForLineAsync("Serving");
        await seeder.WaitForLineAsync("ready");

        List<Round> rounds = [];
        while (rounds.Count < options.GetNumber("rounds", 3))
            rounds.Add(new Round(
                await TimeAsync("libtorrent", files, At("target"), FetchAsync),
                await TimeAsync("weightswarm", files, At("target"), RestoreAsync)));
        return rounds;

        async Task FetchAsync(string target)
        {
            await using var client = StartPython(
                visitor, EngineBenchClient.ScriptPath, At("model.torrent"), target, ShapedInternet.GetServerAddress(1));
            await client.WaitForLineAsync("ready");
            client.WriteLine($"connect {_server} {seeder.Find("port")!.Split(' ')[1]}");
            await client.WaitForLineAsync("finished");
        }

        Task RestoreAsync(string target) => Task.Run(() => Command.GetOutput(
            "/usr/sbin/ip", "netns", "exec", visitor, DaemonProcess.Executable, "restore", Model,
            Path.Combine(target, TorrentName), "--from", $"http://{_server}/"));
    }

    private static async Task<double> TimeAsync(string name, BenchFiles files, string target, Func<string, Task> fetch)
    {
        var copies = Array.ConvertAll(files.Files, file => Path.Combine(target, TorrentName, Path.GetFileName(file)));
        // Flush the previous run's writes so that they do not affect this measurement.
        Command.GetOutput("/bin/sync");
        files.Warm();

        var watch = Stopwatch.StartNew();
        await fetch(target);
        var unflushed = watch.Elapsed.TotalSeconds;
        Command.GetOutput("/bin/sync", copies);
        var seconds = watch.Elapsed.TotalSeconds;

        foreach (var (file, copy) in files.Files.Zip(copies)) Command.GetOutput("/usr/bin/cmp", file, copy);
        Directory.Delete(target, recursive: true);
        Console.WriteLine(
            $"{name,-12}{seconds,7:0.0} s{files.Bytes / 1e6 / seconds,7:0} MB/s ({unflushed:0.0} s before the flush)");
        return seconds;
    }

    private static PeerProcess StartPython(string machine, params string[] arguments) =>
        new("/usr/sbin/ip", ["netns", "exec", machine, "/usr/bin/python3", .. arguments]);
}
