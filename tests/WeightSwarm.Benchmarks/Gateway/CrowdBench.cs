using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Gateway;

/// <summary>
/// Measures how five real <c>hf download</c>s of different files share a home's uplink, through the manual's nginx and
/// a gateway that holds nothing. A second holder sends 20 kB/s. The model has the pieces of one of 700 GB.
/// </summary>
internal sealed class CrowdBench(ShapedInternet internet, string work, string hf, SparseModel model)
{
    private const int GatewaySite = 0, FastSite = 1, SlowSite = 2, Visitors = 5;
    private const string Ip = "/usr/sbin/ip";

    private static readonly string _url = $"http://{ShapedInternet.GetServerAddress(GatewaySite)}/gateway";

    private readonly string[] _nodes =
        [internet.AddServer(GatewaySite), internet.AddHome(FastSite), internet.AddHome(SlowSite)];

    private readonly string[] _visitors = [.. Enumerable.Range(SlowSite + 1, Visitors).Select(internet.AddServer)];

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "mbit", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        var hf = $"{Environment.GetEnvironmentVariable("CLIENTS_UNDER_TEST")}/bin/hf";
        if (!File.Exists(hf)) throw new BenchUsageException($"there is no {hf}: run tests/run --long clients");
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0);
        long[] files = [.. Enumerable.Repeat(options.GetBytes("bytes", 24 << 20), Visitors)];
        var model = new SparseModel("crowd", files, sliceBytes: 1 << 30, piecesAsForBytes: 700_000_000_000);
        var result = new CrowdBench(internet, scratch.Work, hf, model)
            .MeasureAsync(options.GetNumber("mbit", 10)).GetAwaiter().GetResult();
        Console.WriteLine($"{model.Entry.Bytes / 1e6:0} MB in {result.Seconds:0.0} s, including the start of hf");
        Console.WriteLine($"all visitors / the fast line: {result.OfLine:0.00}");
        Console.WriteLine($"slowest visitor / an equal share, when the first finished: {result.OfEqualShare:0.00}");
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "crowd", result);
        return 0;
    }

    private async Task<Result> MeasureAsync(int mbit)
    {
        await using var gateway = await StartAsync(GatewaySite, "--gateway-port", "6895");
        Ask(GatewaySite, "network", "create", "bench", "--copies", "2");
        await using var fast = await StartHolderAsync(FastSite);
        await using var slow = await StartHolderAsync(SlowSite);
        Ask(SlowSite, "limits", "set", "--up", "20kB/s");
        internet.LimitUplink(FastSite, mbit);
        await using var nginx = StartNginx();
        await RelayBench.RetryAsync(() => RunOn(_visitors[0], "curl", "-fsS", $"{_url}/api/models/bench/crowd"));
        await WaitForBothCopiesAsync(gateway);

        var watch = Stopwatch.StartNew();
        var downloads = Enumerable.Range(0, Visitors).Select(DownloadAsync).ToList();
        await await Task.WhenAny(downloads);
        var received = _visitors.Select(CountReceived).ToList();
        await Task.WhenAll(downloads);
        var seconds = watch.Elapsed.TotalSeconds;
        return new Result(seconds, model.Entry.Bytes * 8 / seconds / (mbit * 1e6), received.Min() / received.Average());
    }

    private async Task<DaemonProcess> StartHolderAsync(int site)
    {
        await using (var empty = await StartAsync(site))
        {
            Ask(site, "network", "join", RelayBench.ReadText(Ask(GatewaySite, "invite"), "invite"));
            // Too little to start fetching the model.
            Ask(site, "donate", "10MB", Path.Combine(work, $"donation{site}"));
            await empty.StopAsync();
        }
        ModelPlanter.Plant(GetState(site), GetState(GatewaySite), [model], getOrigin: null);
        return await StartAsync(site);
    }

    private static async Task WaitForBothCopiesAsync(DaemonProcess gateway)
    {
        var watch = Stopwatch.StartNew();
        while ((await gateway.Control.HealthAsync(new V1.HealthRequest())).Models is not [{ Counted: 2 }])
        {
            if (watch.Elapsed.TotalMinutes > 5) throw new TimeoutException("the gateway does not count both copies");
            await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1));
        }
    }

    private PeerProcess StartNginx([CallerFilePath] string here = "")
    {
        var manual = File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "../../../docs/public-archive.md"));
        File.WriteAllText(Path.Combine(work, "nginx.conf"), $$"""
            daemon off; master_process off; pid nginx.pid;
            events {}
            http { access_log off; server { listen 80; {{manual.Split("```nginx")[1].Split("```")[0]}} } }
            """);
        return new(
            Ip, ["netns", "exec", _nodes[GatewaySite], "nginx", "-e", "stderr", "-p", work, "-c", "nginx.conf"]);
    }

    private Task<string> DownloadAsync(int visitor) => Task.Factory.StartNew(
        () => RunOn(
            _visitors[visitor], $"HF_ENDPOINT={_url}", "HF_HUB_DISABLE_PROGRESS_BARS=1", hf, "download",
            model.Entry.Model, SparseModel.GetFileName(visitor), "--local-dir", Path.Combine(work, $"got{visitor}")),
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private long CountReceived(string machine) =>
        long.Parse(RunOn(machine, "cat", "/sys/class/net/wan/statistics/rx_bytes"), CultureInfo.InvariantCulture);

    private string RunOn(string machine, params string[] command) =>
        Command.GetOutput(Ip, ["netns", "exec", machine, "env", "-i", $"HOME={work}", .. command]);

    private Task<DaemonProcess> StartAsync(int site, params string[] options) =>
        DaemonProcess.StartInNamespaceAsync(_nodes[site], GetState(site), options);

    private string GetState(int site) => Path.Combine(work, $"n{site}");

    private string Ask(int site, params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

    private sealed record Result(double Seconds, double OfLine, double OfEqualShare);
}
