using System.Diagnostics;
using System.Text.Json.Nodes;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>
/// Compares <c>add ORG/MODEL</c> with aria2 on one throttled mock hub. Only the end of each file stays in the page
/// cache, as when it is larger than the machine's memory. Targets: 1.1 times the line's time, and no reading back.
/// A founder without a donation adds the model too. Targets: as fast, and at most 1.05 times the model from the hub.
/// </summary>
internal sealed class DownloadBench(
    HubUnderTest hub, ThrottledHub line, HubRepository model, string work, long cacheBytes)
{
    private const string Weights = "*.safetensors";

    private sealed record Download(string Program, double Seconds, DiskUse Disk, long HubBytes)
    {
        public long PeakMemoryBytes { get; init; }
    }

    private sealed record Result(long Bytes, int Mbit, Download[] Downloads);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "shards", "mbit", "latency", "cache", "folder", "json");
        foreach (var name in new[] { "shards", "mbit" })
            if (options.GetNumber(name, 1) < 1)
                throw new BenchUsageException($"--{name} must be at least 1");
        if (options.GetBytes("bytes", 0) / options.GetNumber("shards", 1) > 1L << 30)
            throw new BenchUsageException("the mock hub serves at most 1G per file: raise --shards");
        if (Command.TryGetOutput("sh", "-c", "command -v aria2c") is null)
            throw new BenchUsageException("aria2c is missing: run 'deploy/packages --tests'");

        var result = RunAsync(options).GetAwaiter().GetResult();
        Print(result);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "download", result);
        return 0;
    }

    private static async Task<Result> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        var (bytes, mbit) = (options.GetBytes("bytes", 512 << 20), options.GetNumber("mbit", 100));
        var model = MockLab.Write(scratch.Work, number: 0, options.GetNumber("shards", 1), bytes).KeepInMemory();
        await using var hub = await HubUnderTest.StartAsync(model);
        var latency = TimeSpan.FromMilliseconds(options.GetNumber("latency", 50));
        var line = new ThrottledHub([model], mbit * 1e6 / 8, latency);
        hub.Misbehave = line.HandleAsync;
        var bench = new DownloadBench(hub, line, model, scratch.Work, options.GetBytes("cache", 128 << 20));
        var stored = await bench.AddAsync(bytes, donates: true);
        var hashed = await bench.AddAsync(bytes, donates: false);
        return new Result(bytes, mbit, [stored, hashed, await bench.DownloadWithAria2Async()]);
    }

    /// <summary>Adds the model on a founder. Unless that donates, a second node has the room.</summary>
    private async Task<Download> AddAsync(long bytes, bool donates)
    {
        // Memory keeps the state's writes off the measured disk. The control socket's path must also be short.
        var states = Directory.CreateDirectory($"/dev/shm/wsb-{Environment.ProcessId}").FullName;
        var (founder, donor) = (Path.Combine(states, "0"), Path.Combine(states, donates ? "0" : "1"));
        string Ask(string state, params string[] command) =>
            Command.GetOutput(DaemonProcess.Executable, ["--state", state, "--json", .. command]);
        try
        {
            await using var daemon = (await DaemonProcess.StartAsync(founder, "--local-origins")).Daemon;
            await using var other = donates ? null : (await DaemonProcess.StartAsync(donor, "--local-origins")).Daemon;
            Ask(founder, "network", "create", "bench", "--copies", "1");
            if (!donates) Ask(donor, "network", "join", (string)JsonNode.Parse(Ask(founder, "invite"))!["invite"]!);
            var donation = Directory.CreateDirectory(Path.Combine(work, $"donation-{donates}")).FullName;
            Ask(donor, "donate", $"{bytes * 2 / 1_000_000 + 10}MB", donation);
            string[] add = ["add", model.Name, "--hub", hub.Url];
            while (Command.TryGetOutput(DaemonProcess.Executable, ["--state", founder, .. add, "--dry-run"]) is null)
                await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1));
            var download = await MeasureAsync(
                donates ? "weightswarm" : "no donation", donates ? donation : null, () => Ask(founder, add));
            return download with { PeakMemoryBytes = daemon.Process.GetMemoryBytes("VmHWM") };
        }
        finally
        {
            Directory.Delete(states, recursive: true);
        }
    }

    private Task<Download> DownloadWithAria2Async()
    {
        var folder = Directory.CreateDirectory(Path.Combine(work, "aria2")).FullName;
        var urls = model.Paths.Select(path => $"{hub.Url}/{model.Name}/resolve/main/{path}");
        return MeasureAsync("aria2", folder, () => Command.GetOutput(
            "aria2c",
            [
                "--no-conf", "--all-proxy=", "--quiet", "--force-sequential", "--max-connection-per-server=8",
                "--split=8", "--min-split-size=16M", "--file-allocation=falloc", $"--dir={folder}", .. urls,
            ]));
    }

    private async Task<Download> MeasureAsync(string program, string? folder, Action download)
    {
        Command.GetOutput("/bin/sync");
        var (before, sentBytes, started) = (DiskUse.Read(work), line.SentBytes, Stopwatch.GetTimestamp());
        var running = Task.Run(download);
        while (await Task.WhenAny(running, Pause.WhileMeasuringAsync(TimeSpan.FromMilliseconds(200))) != running)
            if (folder is not null)
                DropOldBytes(folder);
        await running;
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        sentBytes = line.SentBytes - sentBytes;

        // aria2 leaves its last bytes in memory.
        Command.GetOutput("/bin/sync");
        var result = new Download(program, seconds, DiskUse.Read(work).Since(before), sentBytes);
        if (folder is null) return result;
        var files = new DirectoryInfo(folder).GetFiles(Weights, SearchOption.AllDirectories);
        var originals = new DirectoryInfo(model.Folder).GetFiles(Weights);
        if (files.Sum(file => file.Length) != originals.Sum(file => file.Length))
            throw new InvalidOperationException($"{program} did not download all weights");
        return result;
    }

    /// <summary>Evicts all but the newest bytes of each growing file. aria2 reads nothing, so it is exempt.</summary>
    private void DropOldBytes(string folder)
    {
        try
        {
            foreach (var path in Directory.GetFiles(folder, Weights, SearchOption.AllDirectories))
            {
                if (FileMetadata.Read(path) is not { } file || file.AllocatedBytes >= file.Bytes) continue;
                using var handle = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                if (file.AllocatedBytes > cacheBytes)
                    LinuxFileSyscalls.DropCached(handle, 0, file.AllocatedBytes - cacheBytes);
            }
        }
        catch (IOException)
        {
            // The daemon has moved the finished files.
        }
    }

    private static void Print(Result result)
    {
        var lineSeconds = result.Bytes * 8 / (result.Mbit * 1e6);
        Console.WriteLine($"{result.Bytes / 1e6:0} MB, {result.Mbit} Mbit/s; the line needs {lineSeconds:0.0} s");
        Console.WriteLine(
            "program       seconds  of the line   MB read  MB written  flushes  disk busy (s)" +
            "  from the hub  memory (MB)");
        foreach (var one in result.Downloads)
            Console.WriteLine(
                $"{one.Program,-12}{one.Seconds,9:0.0}{one.Seconds / lineSeconds,13:0.00}" +
                $"{one.Disk.ReadBytes / 1e6,10:0}{one.Disk.WrittenBytes / 1e6,12:0}{one.Disk.Flushes,9}" +
                $"{one.Disk.BusySeconds,15:0.0}{(double)one.HubBytes / result.Bytes,14:0.000}" +
                $"{one.PeakMemoryBytes / 1e6,13:#}");
        Console.WriteLine("goals without a donation: as fast as with one, and at most 1.05 of the model from the hub");
        Console.WriteLine("goals: at most 1.10 of the line, nothing read, and the disk no busier than under aria2");
    }
}
