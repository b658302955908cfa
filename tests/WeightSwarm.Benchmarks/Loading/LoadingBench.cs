using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Loading;

/// <summary>
/// Compares downloading a file through the endpoint using curl with <c>openssl dgst -sha256</c> on the same file. The
/// endpoint verifies every piece, so hashing limits its speed. Targets: 0.8 of openssl's speed, and the first byte
/// within 50 ms.
/// </summary>
internal static class LoadingBench
{
    private const string Model = "bench/model", Ours = "weightswarm", Rival = "openssl";

    /// <summary>One read of the whole file.</summary>
    private sealed record Reading(string Server, int Round, double Seconds, double FirstByteMs);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "rounds", "folder", "json");
        using var files = new BenchFiles(
            options.GetText("folder", Path.GetTempPath()), "model", 1, options.GetBytes("bytes", 1L << 30));
        var readings = RunAsync(files, options.GetNumber("rounds", 5)).GetAwaiter().GetResult();
        Print(readings, files.Bytes);
        if (options.GetText("json", "") is { Length: > 0 } path)
            Report.Save(path, "loading", new { files.Bytes, Readings = readings });
        return 0;
    }

    private static async Task<List<Reading>> RunAsync(BenchFiles files, int rounds)
    {
        // Keep the name short: the control socket's path length is limited.
        var state = Directory.CreateTempSubdirectory("wsb-").FullName;
        var (daemon, _) = await DaemonProcess.StartAsync(state);
        try
        {
            var file = Path.GetFileName(files.Files.Single());
            var ours = await ServeAsync(daemon, files.Folder, file);
            var readings = new List<Reading>();
            files.Warm();
            for (var round = 1; round <= rounds; round++)
                readings.AddRange(Hash(files.Files.Single(), round), Read(ours, round));
            return readings;
        }
        finally
        {
            await daemon.DisposeAsync();
            Directory.Delete(state, recursive: true);
        }
    }

    private static async Task<string> ServeAsync(DaemonProcess daemon, string folder, string file)
    {
        await daemon.Control.CreateNetworkAsync(
            new CreateNetworkRequest { Name = "bench", Copies = 1, Domains = "node" });
        // Force is needed because random bytes are not valid weights.
        using var call = daemon.Control.Add(
            new AddRequest { Path = folder, Name = Model, Licence = "MIT", Force = true });
        while (await call.ResponseStream.MoveNext(default))
        {
        }
        var status = await daemon.Control.StatusAsync(new StatusRequest());
        return FormattableString.Invariant($"http://127.0.0.1:{status.Ports.Http}/{Model}/resolve/main/{file}");
    }

    private static Reading Hash(string file, int round)
    {
        var started = Stopwatch.GetTimestamp();
        Command.GetOutput("openssl", "dgst", "-sha256", file);
        return new Reading(Rival, round, Stopwatch.GetElapsedTime(started).TotalSeconds, 0);
    }

    private static Reading Read(string url, int round)
    {
        var times = Command.GetOutput(
            "curl", "--silent", "--fail", "--output", "/dev/null", "--write-out", "%{time_total} %{time_starttransfer}",
            url).Split(' ').Select(number => double.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        return new Reading(Ours, round, times[0], times[1] * 1000);
    }

    private static void Print(List<Reading> readings, long bytes)
    {
        Console.WriteLine("server          MB/s   first byte (ms)");
        foreach (var server in readings.GroupBy(reading => reading.Server))
            Console.WriteLine(
                $"{server.Key,-12}{bytes / 1e6 / Cost.Median(server.Select(r => r.Seconds)),8:0}"
                + (server.Key == Rival ? "" : $"{Cost.Median(server.Select(r => r.FirstByteMs)),10:0.0} (at most "
                    + $"{server.Max(r => r.FirstByteMs):0.0})"));
        var ratios = readings.GroupBy(reading => reading.Round)
            .Select(round => round.First(r => r.Server == Rival).Seconds
                / round.First(r => r.Server == Ours).Seconds).ToArray();
        Console.WriteLine(
            $"relative to openssl {Cost.Median(ratios):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00}); goal 0.80");
    }
}
