using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Benchmarks.Speed;

/// <summary>
/// Compares loopback transfers from one and three seeders with libtorrent's Python client (same hybrid torrent, default
/// settings without uTP), and with aria2 and Transmission (v1 torrent). Target: 95% of libtorrent's rate. Each round
/// runs all clients, reversing the previous order; the result is the median of the rounds' ratios.
/// </summary>
internal static class SpeedBench
{
    private static readonly int[] _seederCounts = [1, 3];

    /// <summary>All transfers for one number of seeders.</summary>
    internal sealed record Result(int Seeders, string State, Transfer[] Transfers)
    {
        /// <summary>Our rate divided by libtorrent's, for each round in which both finished in time.</summary>
        public double[] Ratios =>
        [
            .. from ours in Transfers
               from theirs in Transfers
               where ours.Rival == "weightswarm" && theirs.Rival == "libtorrent" && ours.Round == theirs.Round
                   && !ours.Cut && !theirs.Cut
               select ours.MegabytesPerSecond / theirs.MegabytesPerSecond,
        ];
    }

    public static int Run(string[] arguments)
    {
        if (NetworkNamespace.Enter("speed", arguments) is { } code) return code;
        NetworkNamespace.SetUp();
        var options = new BenchOptions(
            arguments, "bytes", "rounds", "source", "target", "state", "cut", "also", "json");
        var results = RunAsync(options).GetAwaiter().GetResult();
        foreach (var result in results) Print(result);
        if (options.GetText("json", "") is { Length: > 0 } path)
            Report.Save(path, "speed", new { Bytes = options.GetBytes("bytes", 4L << 30), Results = results });
        return 0;
    }

    private static async Task<List<Result>> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("target", Path.GetTempPath()));
        using var files = new BenchFiles(
            options.GetText("source", Path.GetTempPath()), "model", 4, options.GetBytes("bytes", 4L << 30),
            weightsOnly: true);
        var payload = await PrepareAsync(files, scratch.Work);
        var results = new List<Result>();
        foreach (var state in options.GetText("state", "warm").Split(','))
            foreach (var seeders in _seederCounts)
                results.Add(await MeasureAsync(payload, scratch, seeders, state, options));
        return results;
    }

    /// <summary>
    /// Writes the files' hybrid .torrent. Sizes must be multiples of the piece length, to avoid padding.
    /// </summary>
    internal static async Task<Payload> PrepareAsync(BenchFiles files, string work)
    {
        var model = await new ModelHasher()
            .HashAsync(ModelFolderScanner.Run(files.Folder), Path.GetFileName(files.Folder));
        if (model.Metainfo.Files.Any(file => file.Bytes % model.Metainfo.PieceLength != 0))
            throw new ArgumentException(
                $"a quarter of --bytes must be a multiple of the piece length, {model.Metainfo.PieceLength}");
        var hybrid = Path.Combine(work, "hybrid.torrent");
        await File.WriteAllBytesAsync(hybrid, model.Metainfo.ToEngineBytes());
        return new Payload(files, hybrid, model.Metainfo.ToVersion1Bytes(), work);
    }

    private static async Task<Result> MeasureAsync(
        Payload payload, Scratch scratch, int seeders, string state, BenchOptions options)
    {
        var clients = new List<BenchClient>
        {
            EngineBenchClient.Ours(payload), EngineBenchClient.Libtorrent(payload), new Aria2BenchClient(payload),
        };
        if (options.GetText("also", "") is { Length: > 0 } settings)
            clients.Insert(1, EngineBenchClient.Ours(payload, settings, settings.Split('+')));
        if (NetworkNamespace.IsInside) clients.Add(new TransmissionBenchClient(payload));
        try
        {
            foreach (var client in clients) await client.StartSeedersAsync(seeders);
            var transfers = new List<Transfer>();
            var cut = TimeSpan.FromSeconds(options.GetNumber("cut", 100));
            for (var round = 1; round <= options.GetNumber("rounds", 3); round++)
            {
                foreach (var client in clients.Where(client => round == 1 || !client.OnceOnly))
                {
                    transfers.Add(await scratch.FetchAsync(client, payload, round, cut, state == "cold"));
                    var last = transfers[^1];
                    Console.Error.WriteLine(
                        $"{seeders} to 1, {state}, round {round}: {last.Rival} {last.MegabytesPerSecond:0} MB/s");
                }
                clients.Reverse();
            }
            return new Result(seeders, state, [.. transfers]);
        }
        finally
        {
            foreach (var client in clients) await client.DisposeAsync();
        }
    }

    private static void Print(Result result)
    {
        Console.WriteLine(
            $"{result.Seeders} to 1, {result.State}        MB/s: median, least, most   s of processor per GB");
        foreach (var client in result.Transfers.GroupBy(t => t.Rival))
        {
            var rates = client.Select(t => t.MegabytesPerSecond).ToArray();
            var cpu = Cost.Median(client.Select(t => 1e9 * t.CpuSeconds / Math.Max(t.Bytes, 1)));
            var cut = client.Any(t => t.Cut) ? "   cut" : "";
            Console.WriteLine(
                $"  {client.Key,-14}{Cost.Median(rates),22:0}{rates.Min(),7:0}{rates.Max(),7:0}{cpu,14:0.00}{cut}");
        }
        var ratios = result.Ratios;
        if (ratios.Length == 0) return;
        Console.WriteLine(
            $"  ours / libtorrent {Cost.Median(ratios):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00}), goal 0.95");
    }
}
