using System.Diagnostics;
using System.Text;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// Changes one engine setting at a time from the daemon's defaults and measures a warm-cache loopback transfer from one
/// seeder to one leecher. Each setting alternates with the defaults, whose rate counts as 1.00.
/// </summary>
internal static class EngineBench
{
    private static readonly string[] _settings =
    [
        "aio_threads=1", "aio_threads=4", "aio_threads=10", "hashing_threads=0", "hashing_threads=2",
        "mmap_file_size_cutoff=40+disk_write_mode=2", "max_queued_disk_bytes=1048576",
        "max_queued_disk_bytes=67108864", "send_buffer_watermark=4194304", "max_out_request_queue=2000",
        "tick_interval=500", "unchoke_slots_limit=8",
    ];

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(60);

    /// <summary>Transfers with one changed setting, paired with transfers using the defaults.</summary>
    internal sealed record Row(string Setting, Transfer[] Changed, Transfer[] Beside)
    {
        public double[] Ratios =>
            [.. Changed.Zip(Beside, (changed, own) => changed.MegabytesPerSecond / own.MegabytesPerSecond)];

        /// <summary>Ratio of processor time, which other load affects less. Below 1 is better.</summary>
        public double CpuRatio =>
            Cost.Median(Changed.Zip(Beside, (changed, own) => changed.CpuSeconds / own.CpuSeconds));
    }

    /// <summary>Seconds from starting a seeder's process until it serves data.</summary>
    /// <param name="Vouched">With all pieces declared as verified, as the daemon does.</param>
    /// <param name="Checked">With the engine hashing the folder first.</param>
    internal sealed record Starts(double Vouched, double Checked);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "bytes", "rounds", "source", "target", "settings", "json", "markdown");
        var (rows, starts) = RunAsync(options).GetAwaiter().GetResult();
        var table = FormatTable(rows, starts, options.GetBytes("bytes", 1L << 30), options.GetNumber("rounds", 3));
        Console.Write(table);
        if (options.GetText("json", "") is { Length: > 0 } json)
            Report.Save(json, "engine", new
            {
                Bytes = options.GetBytes("bytes", 1L << 30),
                Starts = starts,
                Rows = rows,
            });
        if (options.GetText("markdown", "") is { Length: > 0 } markdown) File.WriteAllText(markdown, table);
        return 0;
    }

    private static async Task<(List<Row> Rows, Starts Starts)> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("target", Path.GetTempPath()));
        using var files = new BenchFiles(
            options.GetText("source", Path.GetTempPath()), "model", 4, options.GetBytes("bytes", 1L << 30),
            weightsOnly: true);
        var payload = await SpeedBench.PrepareAsync(files, scratch.Work);
        var rows = new List<Row>();
        var named = options.GetText("settings", "");
        foreach (var setting in named.Length > 0 ? named.Split(',') : _settings)
        {
            rows.Add(await MeasureAsync(payload, scratch, setting, options.GetNumber("rounds", 3)));
            Console.Error.WriteLine($"{setting}: {Cost.Median(rows[^1].Ratios):0.00}");
        }
        return (rows, await MeasureStartsAsync(payload));
    }

    private static async Task<Row> MeasureAsync(Payload payload, Scratch scratch, string setting, int rounds)
    {
        await using var own = EngineBenchClient.Ours(payload);
        await using var other = EngineBenchClient.Ours(payload, "other", setting.Split('+'));
        await own.StartSeedersAsync(1);
        await other.StartSeedersAsync(1);
        var (changed, baseline) = (new List<Transfer>(), new List<Transfer>());
        for (var round = 1; round <= rounds; round++)
        {
            // Alternate the order, because the second transfer finds the disk in a different state.
            BenchClient[] order = round % 2 == 0 ? [own, other] : [other, own];
            foreach (var client in order)
                (client == own ? baseline : changed).Add(
                    await scratch.FetchAsync(client, payload, round, _timeLimit, cold: false));
        }
        return new Row(setting, [.. changed], [.. baseline]);
    }

    private static async Task<Starts> MeasureStartsAsync(Payload payload)
    {
        var seconds = new List<double>();
        foreach (var make in new[] { () => EngineBenchClient.Ours(payload), () => EngineBenchClient.Checking(payload) })
        {
            payload.Files.Warm();
            await using var client = make();
            var start = Stopwatch.GetTimestamp();
            await client.StartSeedersAsync(1);
            seconds.Add(Stopwatch.GetElapsedTime(start).TotalSeconds);
        }
        return new Starts(seconds[0], seconds[1]);
    }

    private static string FormatTable(List<Row> rows, Starts starts, long bytes, int rounds)
    {
        var text = new StringBuilder();
        text.Append("# Engine settings\n\n")
            .Append($"Written by `tests/bench engine` on {Report.Today}: {Environment.ProcessorCount} processors, ")
            .Append($"Linux {Report.Kernel}, {bytes >> 20} MiB,\none seeder to one leecher over loopback, warm, ")
            .Append($"{rounds} rounds. Each row changes one setting. Rate and processor time (lower is better) ")
            .Append("are relative to\nthe daemon's defaults, measured alongside.\n\n")
            .Append("| setting | MB/s | daemon's MB/s | ratio | least and most | processor time |\n")
            .Append("|---|---|---|---|---|---|\n");
        foreach (var row in rows)
        {
            text.Append($"| `{row.Setting}` | {GetMedianRate(row.Changed):0} | {GetMedianRate(row.Beside):0} ")
                .Append($"| {Cost.Median(row.Ratios):0.00} | {row.Ratios.Min():0.00} to {row.Ratios.Max():0.00} ")
                .Append($"| {row.CpuRatio:0.00} |\n");
        }
        text.Append("\nA seeder whose pieces the daemon has already verified serves\n")
            .Append($"{starts.Vouched:0.0} s after its process starts; one whose engine checks the folder, ")
            .Append($"after {starts.Checked:0.0} s.\n");
        return text.ToString();
    }

    private static double GetMedianRate(Transfer[] transfers) =>
        Cost.Median(transfers.Select(transfer => transfer.MegabytesPerSecond));
}
