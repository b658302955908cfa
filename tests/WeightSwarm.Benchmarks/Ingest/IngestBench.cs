using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Benchmarks.Ingest;

/// <summary>
/// Compares hashing a model in one pass with running libtorrent's hashing and then sha256sum. Targets: 90% of the
/// processor's limit (1 / (1/SHA-1 + 2/SHA-256) over all cores), and 1.8 times the speed of libtorrent plus sha256sum.
/// Each round measures every program in turn; ratios are medians over the rounds.
/// </summary>
internal static class IngestBench
{
    private static readonly (string Name, int Shards)[] _shapes = [("4 shards", 4), ("1 file", 1)];

    private const string ConcurrentCommand = "/usr/bin/python3 \"$1\" \"$2\" \"$3\" & sha256sum \"$2\"/*; wait";

    private sealed record Round(Cost Ours, Cost Libtorrent, Cost Sha256Sum, Cost Together);

    /// <summary>All rounds on one set of files.</summary>
    private sealed record Result(string Files, string State, long Bytes, long PieceLength, Round[] Rounds);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "size", "rounds", "folder", "piece", "json");
        var limit = HashLimit.Measure();
        var results = new List<Result>();
        foreach (var (name, shards) in _shapes)
        {
            using var files = new BenchFiles(
                options.GetText("folder", Path.GetTempPath()), "model", shards, options.GetBytes("size", 2L << 30));
            var piece = options.GetBytes("piece", PieceLength.Choose(files.Bytes));
            foreach (var cold in new[] { false, true })
                results.Add(Measure(files, name, cold, piece, options.GetNumber("rounds", 5)));
        }
        Print(limit, results);
        if (options.GetText("json", "") is { Length: > 0 } path) Save(path, limit, results);
        return 0;
    }

    private static Result Measure(BenchFiles files, string name, bool cold, long piece, int rounds)
    {
        var state = cold ? "cold" : "cached";
        Console.Error.WriteLine($"{name}, {state}: {rounds} rounds");
        AssertSameHashes(files, piece);
        var measured = Enumerable.Range(0, rounds).Select(_ => new Round(
            RunWithCacheState(files, cold, () => MeasureOurs(files, piece)),
            RunWithCacheState(files, cold, () => MeasureLibtorrent(files, piece)),
            RunWithCacheState(files, cold, () => Command.Measure("/usr/bin/sha256sum", files.Files)),
            RunWithCacheState(files, cold, () => Command.Measure(
                "/bin/bash", "-c", ConcurrentCommand, "both", GetScriptPath(), files.Folder,
                FormatNumber(piece))))).ToArray();
        return new Result(name, state, files.Bytes, piece, measured);
    }

    private static Cost RunWithCacheState(BenchFiles files, bool cold, Func<Cost> run)
    {
        if (cold) files.Evict();
        else files.Warm();
        return run();
    }

    /// <summary>Checks that our info hashes match libtorrent's before measuring speed.</summary>
    private static void AssertSameHashes(BenchFiles files, long piece)
    {
        var ours = Hash(files, piece).Metainfo;
        var theirs = Command.GetOutput("/usr/bin/python3", GetScriptPath(), files.Folder, FormatNumber(piece)).Trim();
        if ($"{Convert.ToHexStringLower(ours.InfoHashV1.AsSpan())} {ours.InfoHashV2}" != theirs)
            throw new InvalidOperationException($"ours is {ours.InfoHashV2}, libtorrent's {theirs}");
    }

    private static Cost MeasureOurs(BenchFiles files, long piece)
    {
        var (start, cpu) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime);
        Hash(files, piece);
        return new Cost(
            TimeProvider.System.GetElapsedTime(start).TotalSeconds,
            (Environment.CpuUsage.TotalTime - cpu).TotalSeconds);
    }

    private static HashedModel Hash(BenchFiles files, long piece)
    {
        var scan = ModelFolderScanner.Run(files.Folder);
        return new ModelHasher().HashAsync(scan, "model", null, piece).GetAwaiter().GetResult();
    }

    private static Cost MeasureLibtorrent(BenchFiles files, long piece) =>
        Command.Measure("/usr/bin/python3", GetScriptPath(), files.Folder, FormatNumber(piece));

    private static void Print(HashLimit limit, List<Result> results)
    {
        Write($"SHA-1 {limit.Sha1 / 1e6:0} MB/s, SHA-256 {limit.Sha256 / 1e6:0} MB/s on {limit.Cores} cores: " +
            $"the limit is {limit.BytesPerSecond / 1e6:0} MB/s, {limit.CpuSecondsPerGb:0.000} s of processor per GB");
        foreach (var result in results)
        {
            Write($"{result.Files}, {result.State}, {result.Bytes / 1e9:0.00} GB, " +
                $"pieces of {result.PieceLength >> 20} MiB");
            PrintRow("ours", result, round => round.Ours);
            PrintRow("libtorrent, then sha256sum", result, round => round.Libtorrent + round.Sha256Sum);
            PrintRow("both at the same time", result, round => round.Together);
            PrintRow("libtorrent", result, round => round.Libtorrent);
            PrintRow("sha256sum", result, round => round.Sha256Sum);
        }
        Write($"peak memory of this process {GetPeakBytes() >> 20} MiB");
        foreach (var result in results)
            foreach (var (name, ratio) in ComputeRatios(limit, result))
                Write($"{result.Files}, {result.State}: {ratio:0.00} {name}");
    }

    private static void PrintRow(string name, Result result, Func<Round, Cost> selector)
    {
        var rate = result.Bytes / 1e6 / Cost.Median(result.Rounds.Select(r => selector(r).Seconds));
        var cpu = 1e9 * Cost.Median(result.Rounds.Select(r => selector(r).CpuSeconds)) / result.Bytes;
        Write($"  {name,-28}{rate,7:0} MB/s   {cpu,6:0.000} s of processor per GB");
    }

    private static SortedDictionary<string, double> ComputeRatios(HashLimit limit, Result result)
    {
        double Median(Func<Round, double> selector) => Cost.Median(result.Rounds.Select(selector));
        return new SortedDictionary<string, double>(StringComparer.Ordinal)
        {
            ["of the limit"] = Median(r => result.Bytes / r.Ours.Seconds / limit.BytesPerSecond),
            ["of the limit by processor time"] =
                Median(r => limit.CpuSecondsPerGb * result.Bytes / 1e9 / r.Ours.CpuSeconds),
            ["times libtorrent then sha256sum"] =
                Median(r => (r.Libtorrent.Seconds + r.Sha256Sum.Seconds) / r.Ours.Seconds),
            ["times both at once"] = Median(r => r.Together.Seconds / r.Ours.Seconds),
        };
    }

    private static void Save(string path, HashLimit limit, List<Result> results) => File.WriteAllText(
        path, JsonSerializer.Serialize(new
        {
            Benchmark = "ingest",
            Limit = limit,
            PeakBytes = GetPeakBytes(),
            Results = results.Select(result => new { result, Ratios = ComputeRatios(limit, result) }),
        }, JsonSerializerOptions.Web));

    private static long GetPeakBytes()
    {
        using var self = Process.GetCurrentProcess();
        return self.PeakWorkingSet64;
    }

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static void Write(string line) => Console.WriteLine(line);

    private static string GetScriptPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "hash_with_libtorrent.py");
}
