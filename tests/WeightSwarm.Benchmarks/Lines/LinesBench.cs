using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>
/// Times <c>restore</c> in a home over lines with a slow uplink, a deep queue, delay and loss, and measures the round
/// trip at a holder meanwhile. Target: at least the speed of plain libtorrent, and round trips below 200 ms. libtorrent
/// cannot connect two homes behind symmetric NAT, so the relayed restore is compared with its direct download.
/// </summary>
internal sealed class LinesBench(BenchOptions options, int holders, bool isRelayed)
{
    private const int ServerSite = 0, ReaderSite = 1, HomeSite = 2, FirstHolderSite = 3, QueueMs = 500, MaxRttMs = 200;
    private const string Model = "org/model", Python = "/usr/bin/python3";

    private static readonly TimeSpan _cut = TimeSpan.FromMinutes(10);

    private readonly Dictionary<int, string> _machines = [];

    private IEnumerable<int> PublicHolders => Enumerable.Range(FirstHolderSite, holders);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "only", "bytes", "mbit", "rtt", "loss", "tcp", "rounds", "folder", "json");
        if (!Environment.IsPrivilegedProcess) throw new BenchUsageException("network namespaces require root");
        if (options.GetNumber("rounds", 1) < 1) throw new BenchUsageException("--rounds must be at least 1");
        var layouts = options.GetText("only", "one,three,relay").Split(',').Distinct().ToDictionary(
            name => name,
            name => name is "one" or "three" or "relay"
                ? new LinesBench(options, holders: name == "three" ? 3 : 1, isRelayed: name == "relay")
                : throw new BenchUsageException($"--only takes one, three or relay, not '{name}'"));
        var results = layouts.ToDictionary(
            layout => layout.Key, layout => layout.Value.MeasureAsync(layout.Key).GetAwaiter().GetResult());
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "lines", results);
        var exitCode = 0;
        foreach (var (name, rounds) in results)
        {
            var ratio = Cost.Median(rounds.Select(round => round.Ours.Rate / round.Libtorrent.Rate));
            var rtt = Cost.Median(rounds.Select(round => round.Ours.MedianRttMs));
            var isMet = ratio >= 1 && rtt < MaxRttMs;
            Console.WriteLine(
                $"{name}: ours / libtorrent {ratio:0.00}, round trip {rtt:0} ms: {(isMet ? "met" : "missed")}");
            if (!isMet) exitCode = 1;
        }
        return exitCode;
    }

    private static PeerProcess Start(string machine, params string[] command) =>
        new("/usr/sbin/ip", ["netns", "exec", machine, .. command]);

    private static string GetScript(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, name);

    private async Task<List<Round>> MeasureAsync(string layout)
    {
        var folder = options.GetText("folder", Path.GetTempPath());
        using var files = new BenchFiles(folder, "model", 2, holders * options.GetBytes("bytes", 24 << 20), true);
        using var internet =
            new ShapedInternet(options.GetNumber("mbit", 20), QueueMs, options.GetText("tcp", "cubic"));
        foreach (var site in PublicHolders.Append(ServerSite)) _machines[site] = internet.AddServer(site);
        foreach (var site in new[] { ReaderSite, HomeSite }) _machines[site] = internet.AddHome(site);
        await using var link = Start(
            ShapedInternet.BackboneNamespace, Python, GetScript("long_link.py"),
            (options.GetDecimal("rtt", 80) / 2).ToString(CultureInfo.InvariantCulture),
            options.GetDecimal("loss", 0.5).ToString(CultureInfo.InvariantCulture));
        await link.WaitForLineAsync("ready");
        List<Round> rounds = [];
        while (rounds.Count < options.GetNumber("rounds", 1))
            rounds.Add(new Round(
                await RunAsync("libtorrent", DownloadWithLibtorrentAsync),
                await RunAsync("weightswarm", RestoreWithDaemonsAsync)));
        return rounds;

        async Task<Figures> RunAsync(string name, Func<BenchFiles, string, List<IAsyncDisposable>, Task<Figures>> run)
        {
            using var scratch = new Scratch(folder);
            List<IAsyncDisposable> processes = [];
            try
            {
                var figures = await run(files, scratch.Work, processes);
                Console.WriteLine(
                    $"{layout,-6} {name,-12} {figures.Rate / 1e6:0.00} MB/s in {files.Bytes / figures.Rate:0} s; " +
                    $"round trip: median {figures.MedianRttMs:0} ms, 95th percentile {figures.HighRttMs:0} ms " +
                    $"(load average {File.ReadAllText("/proc/loadavg").Split(' ')[0]})");
                return figures;
            }
            finally
            {
                foreach (var process in processes) await process.DisposeAsync();
            }
        }
    }

    private async Task<Figures> RestoreWithDaemonsAsync(BenchFiles files, string work, List<IAsyncDisposable> processes)
    {
        string GetState(int site) => Path.Combine(work, $"n{site}");
        string Ask(int site, params string[] command) =>
            Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

        List<int> sources = isRelayed ? [HomeSite] : [.. PublicHolders];
        foreach (var site in sources.Append(ServerSite).Append(ReaderSite))
            processes.Add(await DaemonProcess.StartInNamespaceAsync(_machines[site], GetState(site)));
        Ask(ServerSite, "network", "create", "bench", "--copies", "1");
        var invite = RelayBench.ReadText(Ask(ServerSite, "invite"), "invite");
        foreach (var site in sources.Append(ReaderSite)) Ask(site, "network", "join", invite);
        foreach (var site in sources)
        {
            var id = RelayBench.ReadText(Ask(site, "status"), "node_id");
            await RelayBench.RetryAsync(() => Ask(ServerSite, "network", "curator", "add", id));
            await RelayBench.RetryAsync(
                () => Ask(site, "add", files.Folder, "--name", Model, "--licence", "MIT", "--force"));
            await RelayBench.RetryAsync(() => Ask(ReaderSite, "show", Model).Contains(id, StringComparison.Ordinal)
                ? id : throw new InvalidOperationException($"the reader does not know that {id} holds the model"));
        }
        return await TimeAsync(
            sources[0], files, () => Task.Run(() => Ask(ReaderSite, "restore", Model, Path.Combine(work, "restored"))));
    }

    private async Task<Figures> DownloadWithLibtorrentAsync(
        BenchFiles files, string work, List<IAsyncDisposable> processes)
    {
        async Task<PeerProcess> StartPeerAsync(int site, params string[] arguments)
        {
            var peer = Start(
                _machines[site],
                ["env", "UTP=1", Python, EngineBenchClient.ScriptPath, Path.Combine(work, "torrent"), .. arguments]);
            processes.Add(peer);
            await peer.WaitForLineAsync("ready");
            return peer;
        }

        List<string> seeds = [];
        foreach (var site in PublicHolders)
        {
            var address = ShapedInternet.GetServerAddress(site);
            var seed = await StartPeerAsync(site, files.Root, address, Path.GetFileName(files.Folder));
            seeds.Add($"{address} {seed.Find("port")!.Split(' ')[1]}");
        }
        var reader = await StartPeerAsync(ReaderSite, Path.Combine(work, "downloaded"), "0.0.0.0");
        return await TimeAsync(FirstHolderSite, files, () =>
        {
            foreach (var seed in seeds) reader.WriteLine($"connect {seed}");
            return reader.WaitForLineAsync("finished");
        });
    }

    private async Task<Figures> TimeAsync(int ownerSite, BenchFiles files, Func<Task> transfer)
    {
        await using var owner = Start(
            _machines[ownerSite], Python, GetScript("round_trips.py"), ShapedInternet.GetServerAddress(ServerSite));
        await owner.WaitForLineAsync("rtt");
        var started = Stopwatch.GetTimestamp();
        await transfer().WaitAsync(_cut);
        var rate = files.Bytes / Stopwatch.GetElapsedTime(started).TotalSeconds;
        // A lost probe counts as slow, because a full queue is one way to lose it.
        var rtts = owner.Lines.Select(line => line.Split(' ') is ["rtt", var ms]
            ? double.Parse(ms, CultureInfo.InvariantCulture) : 1000).Order().ToList();
        return new Figures(rate, Cost.Median(rtts), rtts[rtts.Count * 95 / 100]);
    }

    /// <summary>Bytes per second, and the median and 95th percentile of the owner's round trips.</summary>
    private sealed record Figures(double Rate, double MedianRttMs, double HighRttMs);

    private sealed record Round(Figures Libtorrent, Figures Ours);
}
