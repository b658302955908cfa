using System.Diagnostics;
using System.Globalization;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Seeding;

/// <summary>
/// Compares seeding from a cold hard disk, to one peer and to three concurrently, with plainly reading the same file. A
/// run ends when every peer has the whole file. Ideally the disk is read once, sequentially, and seeding takes as long
/// as plain reading. Target: 0.8 of that rate.
/// </summary>
internal static class SeedingBench
{
    private const string Plain = "plain reading";

    /// <summary>The result of one run.</summary>
    /// <param name="Way">The read method.</param>
    /// <param name="Round">Round number, starting at 1.</param>
    /// <param name="Seconds">Time until every peer had the whole file.</param>
    /// <param name="Jumps">Number of disk seeks.</param>
    internal sealed record Reading(string Way, int Round, double Seconds, int Jumps);

    public static int Run(string[] arguments)
    {
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("mounting the slow disk requires privileges");
        if (NetworkNamespace.Enter("seeding", arguments) is { } code) return code;
        NetworkNamespace.SetUp();
        var options = new BenchOptions(arguments, "bytes", "rounds", "times", "source", "target", "also", "json");
        var bytes = options.GetBytes("bytes", 128L << 20);
        var readings = RunAsync(options, bytes).GetAwaiter().GetResult();
        Print(readings, bytes);
        if (options.GetText("json", "") is { Length: > 0 } path)
            Report.Save(path, "seeding", new { Bytes = bytes, Readings = readings });
        return 0;
    }

    private static async Task<List<Reading>> RunAsync(BenchOptions options, long bytes)
    {
        using var scratch = new Scratch(options.GetText("target", Path.GetTempPath()));
        using var files = new BenchFiles(options.GetText("source", Path.GetTempPath()), "model", 1, bytes);
        var payload = await SpeedBench.PrepareAsync(files, scratch.Work);
        var methods = new List<(string Name, Func<string, Task<double>> Read)>
        {
            (Plain, folder => Task.FromResult(ReadInOrder(folder))),
            ("1 peer", folder => SeedAsync(payload, folder, 1, [])),
            ("3 peers", folder => SeedAsync(payload, folder, 3, [])),
            // Baselines without the disk, showing this machine's maximum rate.
            ("1, from memory", _ => SeedAsync(payload, files.Root, 1, [])),
            ("3, from memory", _ => SeedAsync(payload, files.Root, 3, [])),
        };
        foreach (var also in options.GetText("also", "").Split(',', StringSplitOptions.RemoveEmptyEntries))
            foreach (var peers in new[] { 1, 3 })
                methods.Add(($"{peers}, {also}", folder => SeedAsync(payload, folder, peers, also.Split('+'))));
        var readings = new List<Reading>();
        for (var round = 1; round <= options.GetNumber("rounds", 3); round++)
            foreach (var (name, read) in methods)
            {
                // Warm the backing files, so that the only delay is the simulated one.
                files.Warm();
                await using var disk = await SlowDisk.MountAsync(
                    files.Root, Path.Combine(scratch.Work, "disk"), options.GetNumber("times", 5));
                var seconds = await read(disk.Folder);
                readings.Add(new Reading(name, round, seconds, await disk.UnmountAsync()));
                Console.Error.WriteLine($"round {round}: {name} {bytes / 1e6 / seconds:0} MB/s");
            }
        return readings;
    }

    private static double ReadInOrder(string folder)
    {
        var buffer = new byte[1 << 20];
        var start = Stopwatch.GetTimestamp();
        foreach (var file in Directory.GetFiles(folder, "*", SearchOption.AllDirectories))
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
            while (stream.Read(buffer) > 0)
            {
            }
        }
        return Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private static async Task<double> SeedAsync(Payload payload, string folder, int peers, string[] settings)
    {
        await using var seeder = StartPeer(payload, folder, 11, ["seed", .. settings]);
        var port = (await seeder.WaitForLineAsync("port "))[5..];
        await seeder.WaitForLineAsync("ready");
        var target = Directory.CreateDirectory(Path.Combine(payload.Work, "fetched")).FullName;
        var fetching = new List<PeerProcess>();
        try
        {
            for (var i = 0; i < peers; i++)
                fetching.Add(StartPeer(payload, Path.Combine(target, $"{i}"), 21 + i, ["leech", .. settings]));
            foreach (var peer in fetching) await peer.WaitForLineAsync("ready");
            var start = Stopwatch.GetTimestamp();
            foreach (var peer in fetching) peer.WriteLine($"connect 127.0.0.11 {port}");
            foreach (var peer in fetching) await peer.WaitForLineAsync("finished");
            return Stopwatch.GetElapsedTime(start).TotalSeconds;
        }
        finally
        {
            foreach (var peer in fetching) await peer.DisposeAsync();
            Directory.Delete(target, recursive: true);
        }
    }

    private static PeerProcess StartPeer(Payload payload, string folder, int address, string[] role) =>
        new(Environment.ProcessPath!, [
            EnginePeer.CommandName, payload.Hybrid, folder,
            string.Create(CultureInfo.InvariantCulture, $"127.0.0.{address}"), .. role,
        ]);

    private static void Print(List<Reading> readings, long bytes)
    {
        double Rate(Reading reading) => bytes / 1e6 / reading.Seconds;
        var plain = readings.Where(reading => reading.Way == Plain).ToDictionary(reading => reading.Round);
        Console.WriteLine("cold hard disk       MB/s               seeks   vs. plain reading (min to max)");
        foreach (var way in readings.GroupBy(reading => reading.Way))
        {
            var ratios = way.Select(reading => plain[reading.Round].Seconds / reading.Seconds).ToArray();
            var jumps = Cost.Median(way.Select(reading => (double)reading.Jumps));
            Console.WriteLine(
                $"  {way.Key,-16}{Cost.Median(way.Select(Rate)),7:0}{jumps,20:0}"
                + $"{Cost.Median(ratios),12:0.00} ({ratios.Min():0.00} to {ratios.Max():0.00})");
        }
        Console.WriteLine("  goal 0.80");
    }
}
