using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Relay;

/// <summary>
/// Times <c>restore</c> in a home behind symmetric NAT: from a holder with a public address, and through a relay from a
/// holder that is behind symmetric NAT too. The times include connecting and the final verification.
/// </summary>
internal static class RelayBench
{
    private const int RelaySite = 0, DirectSite = 1, HiddenSite = 2, ReaderSite = 3;

    private static readonly TimeSpan _setupTimeout = TimeSpan.FromMinutes(2);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "mbit", "rounds", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        var result = MeasureAsync(options).GetAwaiter().GetResult();
        Console.WriteLine($"direct   {string.Join("  ", result.Direct.Select(rate => $"{rate / 1e6:0.00}"))} MB/s");
        Console.WriteLine($"relayed  {string.Join("  ", result.Relayed.Select(rate => $"{rate / 1e6:0.00}"))} MB/s");
        Console.WriteLine(
            $"relay's memory: {result.RelayRestBytes / 1e6:0} MB at rest, {result.RelayPeakBytes / 1e6:0} MB at peak");
        Console.WriteLine($"relayed / direct, medians: {GetMedian(result.Relayed) / GetMedian(result.Direct):0.00}");
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "relay", result);
        return 0;
    }

    private static async Task<Result> MeasureAsync(BenchOptions options)
    {
        var bytes = options.GetBytes("bytes", 512 << 20);
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(options.GetNumber("mbit", 100));
        string GetState(int site) => Path.Combine(scratch.Work, $"n{site}");
        string Ask(int site, params string[] command) =>
            Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);

        await using var relay = await DaemonProcess.StartInNamespaceAsync(
            internet.AddServer(RelaySite), GetState(RelaySite), "--relay-rate", "unlimited");
        // The directly reachable holder must not act as a second relay.
        var noRelay = Path.Combine(scratch.Work, "no-relay.toml");
        await File.WriteAllTextAsync(noRelay, "[relay]\nenabled = false\n");
        await using var direct = await DaemonProcess.StartInNamespaceAsync(
            internet.AddServer(DirectSite), GetState(DirectSite), "--config", noRelay);
        await using var hidden = await DaemonProcess.StartInNamespaceAsync(
            internet.AddHome(HiddenSite), GetState(HiddenSite));
        await using var reader = await DaemonProcess.StartInNamespaceAsync(
            internet.AddHome(ReaderSite), GetState(ReaderSite));

        Ask(RelaySite, "network", "create", "bench", "--copies", "1");
        var invite = ReadText(Ask(RelaySite, "invite"), "invite");
        foreach (var site in new[] { DirectSite, HiddenSite, ReaderSite }) Ask(site, "network", "join", invite);
        foreach (var (site, model) in new[] { (DirectSite, "direct"), (HiddenSite, "relayed") })
        {
            // Different files, so that neither holder can serve the other's model.
            using var own = new BenchFiles(scratch.Work, model, shards: site, bytes, weightsOnly: true);
            Directory.Move(own.Folder, Path.Combine(scratch.Work, model));
            var id = ReadText(Ask(site, "status"), "node_id");
            await RetryAsync(() => Ask(RelaySite, "network", "curator", "add", id));
            await RetryAsync(() => Ask(site, "add", Path.Combine(scratch.Work, model), "--name", $"org/{model}",
                "--licence", "MIT", "--force"));
            await RetryAsync(() => Ask(ReaderSite, "show", $"org/{model}"));
        }

        var result = new Result([], [], relay.Process.GetMemoryBytes("VmRSS"), 0);
        for (var round = 0; round < options.GetNumber("rounds", 3); round++)
            foreach (var (model, rates) in new[] { ("direct", result.Direct), ("relayed", result.Relayed) })
            {
                var (target, started) = (Path.Combine(scratch.Work, "restored"), Stopwatch.GetTimestamp());
                Ask(ReaderSite, "restore", $"org/{model}", target);
                rates.Add(bytes / Stopwatch.GetElapsedTime(started).TotalSeconds);
                Directory.Delete(target, recursive: true);
            }
        return result with { RelayPeakBytes = relay.Process.GetMemoryBytes("VmHWM") };
    }

    /// <summary>Repeats a command that fails until a record has spread through the network.</summary>
    internal static async Task RetryAsync(Func<string> command)
    {
        for (var started = Stopwatch.GetTimestamp(); ; await Pause.WhileMeasuringAsync(TimeSpan.FromSeconds(1)))
        {
            try
            {
                command();
                return;
            }
            catch (InvalidOperationException) when (Stopwatch.GetElapsedTime(started) < _setupTimeout)
            {
                // Try again.
            }
        }
    }

    internal static string ReadText(string json, string name) =>
        JsonSerializer.Deserialize<JsonElement>(json).GetProperty(name).GetString()!;

    private static double GetMedian(List<double> values) => values.Order().ElementAt(values.Count / 2);

    /// <summary>Bytes per second in each round, and the relay's resident memory in bytes.</summary>
    private sealed record Result(List<double> Direct, List<double> Relayed, long RelayRestBytes, long RelayPeakBytes);
}
