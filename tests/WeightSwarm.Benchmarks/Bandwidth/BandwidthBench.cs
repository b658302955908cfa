using System.Diagnostics;
using System.Net;
using System.Text.Json;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Torrent;

namespace WeightSwarm.Benchmarks.Bandwidth;

/// <summary>
/// Measures how closely the engine follows its upload and download limits on loopback, as they change during a
/// transfer. The target is 90% to 110% of the limit.
/// </summary>
internal static class BandwidthBench
{
    private static readonly int[] _limits = [20_000_000, 2_000_000, 60_000_000, 8_000_000];
    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(3);

    /// <summary>Payload rate during one window.</summary>
    private sealed record Rate(string Side, int Limit, double BytesPerSecond)
    {
        public double Ratio => BytesPerSecond / Limit;
    }

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "seconds", "folder", "json");
        var window = TimeSpan.FromSeconds(options.GetNumber("seconds", 15));
        // Use 1.5 times the data that all windows need, so that the transfer does not end early.
        var bytes = (long)(_limits.Sum(limit => (double)limit) * (window + _settling).TotalSeconds * 1.5);
        using var files = new BenchFiles(options.GetText("folder", Path.GetTempPath()), "model", shards: 1, bytes);
        files.Warm();
        var windows = new List<Rate>();
        foreach (var side in new[] { "up", "down" })
            windows.AddRange(MeasureAsync(files, side, window).GetAwaiter().GetResult());
        foreach (var w in windows)
            Console.WriteLine(
                $"{w.Side,-5}{w.Limit / 1e6,6:0.0} MB/s limit {w.BytesPerSecond / 1e6,8:0.00} MB/s measured");
        foreach (var w in windows)
            Console.WriteLine($"{w.Side,-5}{w.Limit / 1e6,6:0.0} MB/s: {w.Ratio:0.000} of the limit");
        if (options.GetText("json", "") is { Length: > 0 } path)
            File.WriteAllText(
                path, JsonSerializer.Serialize(new { Benchmark = "bandwidth", windows }, JsonSerializerOptions.Web));
        return 0;
    }

    private static async Task<List<Rate>> MeasureAsync(BenchFiles files, string side, TimeSpan window)
    {
        var hashed = await new ModelHasher()
            .HashAsync(ModelFolderScanner.Run(files.Folder), Path.GetFileName(files.Folder));
        var metainfo = hashed.MetainfoBytes;
        var target = Directory.CreateTempSubdirectory("weightswarm-bandwidth-").FullName;
        try
        {
            await using var seeder = await CreateEngineAsync();
            await using var leecher = await CreateEngineAsync();
            var parent = Path.GetDirectoryName(files.Folder)!;
            await seeder.AddAsync(new() { Metainfo = metainfo, SaveFolder = parent, ReadOnly = true }, default);
            var key = await leecher.AddAsync(new() { Metainfo = metainfo, SaveFolder = target }, default);
            await leecher.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, seeder.ListenPort), default);
            var windows = new List<Rate>();
            foreach (var limit in _limits)
            {
                if (side == "up") await seeder.SetLimitsAsync(limit, 0, default);
                else await leecher.SetLimitsAsync(0, limit, default);
                // The limiter averages over time, so wait until the previous limit has no effect.
                await Pause.WhileMeasuringAsync(_settling);
                windows.Add(new Rate(side, limit, await MeasureRateAsync(leecher, key, window)));
            }
            return windows;
        }
        finally
        {
            Directory.Delete(target, recursive: true);
        }
    }

    private static async Task<double> MeasureRateAsync(ITorrentEngine leecher, string key, TimeSpan window)
    {
        var (from, start) = (await GetDownloadedAsync(leecher, key), Stopwatch.GetTimestamp());
        await Pause.WhileMeasuringAsync(window);
        var bytes = await GetDownloadedAsync(leecher, key) - from;
        return bytes / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private static async Task<long> GetDownloadedAsync(ITorrentEngine leecher, string key) =>
        (await leecher.GetStatusAsync(key, default))!.TotalDownloadedBytes;

    private static async Task<ITorrentEngine> CreateEngineAsync() => await LibtorrentEngine.CreateAsync(
        new TorrentEngineOptions { Listen = new IPEndPoint(IPAddress.Loopback, 0), UsesInternet = false });
}
