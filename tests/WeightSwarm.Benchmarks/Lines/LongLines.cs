using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Lines;

/// <summary>Bytes per second, and the median and 95th percentile of the owner's round trips.</summary>
internal sealed record LineFigures(double Rate, double MedianRttMs, double HighRttMs);

/// <summary>
/// Sites whose uplinks are slow and have a deep queue, with delay and loss between them: a server that holds nothing,
/// a reader and a holder in homes behind symmetric NAT, and three holders with public addresses.
/// </summary>
internal sealed class LongLines : IAsyncDisposable
{
    public const int ServerSite = 0, ReaderSite = 1, HomeSite = 2, FirstHolderSite = 3, MaxRttMs = 200;
    public const string Python = "/usr/bin/python3";

    private const int PublicHolders = 3, QueueMs = 500;

    private static readonly TimeSpan _cut = TimeSpan.FromMinutes(10);

    private readonly Dictionary<int, string> _machines = [];
    private readonly ShapedInternet _internet;
    private PeerProcess? _link;

    private LongLines(ShapedInternet internet) => _internet = internet;

    public static async Task<LongLines> StartAsync(BenchOptions options)
    {
        var lines = new LongLines(
            new ShapedInternet(options.GetNumber("mbit", 20), QueueMs, options.GetText("tcp", "cubic")));
        try
        {
            await lines.ConnectAsync(options.GetDecimal("rtt", 80), options.GetDecimal("loss", 0.5));
            return lines;
        }
        catch
        {
            await lines.DisposeAsync();
            throw;
        }
    }

    public static string GetScript(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, name);

    public static void Print(string layout, string name, LineFigures figures, long bytes) => Console.WriteLine(
        $"{layout,-6} {name,-22} {figures.Rate / 1e6:0.00} MB/s in {bytes / figures.Rate:0.0} s; " +
        $"round trip: median {figures.MedianRttMs:0} ms, 95th percentile {figures.HighRttMs:0} ms " +
        $"(load average {File.ReadAllText("/proc/loadavg").Split(' ')[0]})");

    public string GetNamespace(int site) => _machines[site];

    public PeerProcess Start(int site, params string[] command) => Start(_machines[site], command);

    /// <summary>Times a transfer, and measures the round trips of one site's owner meanwhile.</summary>
    public async Task<LineFigures> TimeAsync(int ownerSite, long bytes, Func<Task> transfer)
    {
        await using var owner = Start(
            ownerSite, Python, GetScript("round_trips.py"), ShapedInternet.GetServerAddress(ServerSite));
        await owner.WaitForLineAsync("rtt");
        var started = Stopwatch.GetTimestamp();
        await transfer().WaitAsync(_cut);
        var rate = bytes / Stopwatch.GetElapsedTime(started).TotalSeconds;
        // A lost probe counts as slow, because a full queue is one way to lose it.
        var rtts = owner.Lines.Select(line => line.Split(' ') is ["rtt", var ms]
            ? double.Parse(ms, CultureInfo.InvariantCulture) : 1000).Order().ToList();
        return new LineFigures(rate, Cost.Median(rtts), rtts[rtts.Count * 95 / 100]);
    }

    public async ValueTask DisposeAsync()
    {
        if (_link is not null) await _link.DisposeAsync();
        _internet.Dispose();
    }

    private static PeerProcess Start(string machine, params string[] command) =>
        new("/usr/sbin/ip", ["netns", "exec", machine, .. command]);

    private async Task ConnectAsync(double rttMs, double lossPercent)
    {
        foreach (var site in Enumerable.Range(FirstHolderSite, PublicHolders).Append(ServerSite))
            _machines[site] = _internet.AddServer(site);
        foreach (var site in new[] { ReaderSite, HomeSite }) _machines[site] = _internet.AddHome(site);
        _link = Start(
            _internet.BackboneNamespace, Python, GetScript("long_link.py"),
            (rttMs / 2).ToString(CultureInfo.InvariantCulture), lossPercent.ToString(CultureInfo.InvariantCulture));
        await _link.WaitForLineAsync("ready");
    }
}
