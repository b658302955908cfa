using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>
/// Measures what terabytes and thousands of models cost a daemon with default timers, beside a plain libtorrent process
/// with the same torrents and sparse files. Memory is anonymous memory, which the kernel cannot drop.
/// </summary>
internal sealed class TerabytesBench(TerabytesOptions options, string root, FileOrigin origin, FigureTable table)
{
    private const long Mebibyte = 1 << 20;
    private const int LargeFiles = 3, FirstPieceSamples = 5, ParallelRequests = 32, CommandRounds = 5;

    // The shards of a typical model with 8 billion parameters, 16 GB in total.
    private static readonly long[] _shards = [4700 * Mebibyte, 4700 * Mebibyte, 4700 * Mebibyte, 1100 * Mebibyte];
    private static readonly string[] _stages = ["sizes", "parts", "models", "network", "drain"];
    private static readonly TimeSpan _samplePeriod = TimeSpan.FromMilliseconds(20);

    public static int Run(string[] arguments)
    {
        var given = new BenchOptions(
            arguments, "small", "large", "models", "file", "part", "rest", "seconds", "ask", "cut", "only", "folder",
            "json", "catalogue", "pace");
        var (options, table) = (TerabytesOptions.Parse(given), new FigureTable());
        var stages = given.GetText("only", string.Join(',', _stages)).Split(',');
        if (stages.Except(_stages).FirstOrDefault() is { } unknown)
            throw new BenchUsageException($"--only takes {string.Join(", ", _stages)}, not '{unknown}'");
        // Keep the name short: the control socket's path length is limited.
        var name = $"weightswarm-tb-{Guid.NewGuid():N}"[..24];
        var root = Directory.CreateDirectory(Path.Combine(given.GetText("folder", Path.GetTempPath()), name)).FullName;
        try
        {
            RunAsync(options, stages, root, table).GetAwaiter().GetResult();
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
        table.Print();
        if (given.GetText("json", "") is { Length: > 0 } path)
            Report.Save(path, "terabytes", new { Options = options, table.Figures });
        return table.HasMissed ? 1 : 0;
    }

    private static async Task RunAsync(TerabytesOptions options, string[] stages, string root, FigureTable table)
    {
        await using var origin = await FileOrigin.StartAsync(root);
        var bench = new TerabytesBench(options, root, origin, table);
        if (stages.Contains("sizes")) await bench.MeasureSizesAsync();
        if (stages.Contains("parts")) await bench.MeasurePartsAsync();
        if (stages.Contains("models")) await bench.MeasureModelsAsync();
        if (stages.Contains("network") || stages.Contains("drain"))
            await ThreeNodeBench.RunAsync(options, stages, root, table);
    }

    /// <summary>Grows one node to the small size and then to the large one, where it is also put under load.</summary>
    private async Task MeasureSizesAsync()
    {
        await using var node = CreateNode("sizes");
        await node.CreateNetworkAsync();

        var small = $"{options.SmallTerabytes} TB";
        await GrowAsync(node, options.SmallTerabytes);
        await using (var rival = await MeasureStartAsync(node, small, "libtorrent's"))
            await MeasureRestAsync(node, rival, small, "libtorrent's");

        var large = $"{options.LargeTerabytes} TB";
        await GrowAsync(node, options.LargeTerabytes);
        await using (var rival = await MeasureStartAsync(node, large, $"10 times that with {small}"))
        {
            await MeasureRestAsync(node, rival, large, "300 MB");
            await MeasureFirstPieceAsync(node, rival, large);
            await MeasureLoadAsync(node, rival, large);
        }
        var stateBytes = await node.MeasureStateGrowthAsync();
        table.Add($"{large}: state folder per TB", "MB", stateBytes / 1e6 / (node.PlantedBytes / 1e12));
    }

    private Task GrowAsync(BenchNode node, double terabytes)
    {
        var count = Math.Max(1, (int)Math.Round(terabytes * 1e12 / _shards.Sum()) - node.Models.Count);
        return node.PlantAsync(
            Enumerable.Range(node.Models.Count, count)
                .Select(i => new SparseModel($"m{i}", _shards, ReplicationPolicy.Default.SliceBytes)),
            origin);
    }

    /// <summary>Starts the daemon twice and libtorrent once, and returns libtorrent. Both keep running.</summary>
    private async Task<LibtorrentLibrary> MeasureStartAsync(BenchNode node, string size, string target)
    {
        // The first start also does work that a node normally does once, as each model arrives.
        var firstStart = await node.StartAfterPlantingAsync();
        table.Add($"{size}: first start after planting, CPU time", "s", firstStart.CpuSeconds);
        var start = await node.StartAsync();
        var rival = await LibtorrentLibrary.StartAsync(root);
        await rival.SeedAsync(node.Models);
        await rival.Process.WaitUntilSettledAsync(options.Timeout);
        table.Add($"{size}: start, CPU time", "s", start.CpuSeconds, rival.Process.GetCpuSeconds(), target);
        table.Add($"{size}: start, until `status` answers", "s", start.AnswerSeconds);
        return rival;
    }

    private async Task MeasureRestAsync(BenchNode node, LibtorrentLibrary rival, string size, string target)
    {
        await Pause.WhileMeasuringAsync(options.Rest);
        table.Add($"{size}: memory at rest", "MB", GetMegabytes(node.Process), GetMegabytes(rival.Process), target);
    }

    private async Task MeasureFirstPieceAsync(BenchNode node, LibtorrentLibrary rival, string size)
    {
        async Task<double?> MeasureAsync(int port)
        {
            await using var peer = await LibtorrentLibrary.StartAsync(root);
            var models = node.Models.Take(FirstPieceSamples).ToList();
            var seconds = await peer.AskAsync(models, port, parallel: 1, options.AskWindow);
            return seconds.Length == models.Count ? 1000 * Cost.Median(seconds) : null;
        }

        table.Add(
            $"{size}: first piece of an idle model, median", "ms", await MeasureAsync(node.Port),
            await MeasureAsync(rival.Port));
    }

    /// <summary>Each program fetches parts of large files while a peer asks it for a piece of every model.</summary>
    private async Task MeasureLoadAsync(BenchNode node, LibtorrentLibrary rival, string size)
    {
        await using var source = CreateNode("sizes-source");
        await source.JoinAsync(node);
        await PlantLargeFilesAsync(source);

        async Task<(double Peak, int Served)> MeasureAsync(PeerProcess process, int port, Func<Task> fetch)
        {
            await using var peer = await LibtorrentLibrary.StartAsync(root);
            var asking = peer.AskAsync(node.Models, port, ParallelRequests, options.AskWindow);
            var peak = await MeasurePeakAsync(process, Task.WhenAll(asking, Task.Run(fetch)));
            return (peak, (await asking).Length);
        }

        var ours = await MeasureAsync(node.Process, node.Port, () => node.FetchFirstSlicesAsync(source.Models));
        var theirs = await MeasureAsync(
            rival.Process, rival.Port, () => rival.FetchFirstSlicesAsync(source.Models, source.Port, options.Timeout));
        table.Add($"{size}: peak memory while fetching and seeding", "MB", ours.Peak, theirs.Peak, "512 MB");
        table.Add($"{size}: models served, of {node.Models.Count}", "", ours.Served, theirs.Served, "all");
    }

    /// <summary>An empty node fetches one slice of each large file, and then stays idle.</summary>
    private async Task MeasurePartsAsync()
    {
        await using var source = CreateNode("parts-source");
        await source.CreateNetworkAsync();
        await PlantLargeFilesAsync(source);
        await using var node = CreateNode("parts");
        await node.JoinAsync(source);
        await using var rival = await LibtorrentLibrary.StartAsync(root);
        await Pause.WhileMeasuringAsync(options.Rest);
        var before = (Ours: GetMegabytes(node.Process), Theirs: GetMegabytes(rival.Process));

        await node.FetchFirstSlicesAsync(source.Models);
        await rival.FetchFirstSlicesAsync(source.Models, source.Port, options.Timeout);
        await Pause.WhileMeasuringAsync(options.Rest);
        table.Add("empty node: memory at rest", "MB", before.Ours, before.Theirs);
        table.Add(
            $"empty node: memory added by a part each of {LargeFiles} files of {ByteSize.Format(options.FileBytes)}",
            "MB", GetMegabytes(node.Process) - before.Ours, GetMegabytes(rival.Process) - before.Theirs, "50 MB");
    }

    private async Task PlantLargeFilesAsync(BenchNode source)
    {
        await source.PlantAsync(
            Enumerable.Range(0, LargeFiles)
                .Select(i => new SparseModel($"large{i}", [options.FileBytes, 2 * Mebibyte], options.PartBytes)),
            origin: null);
        await source.StartAsync();
    }

    /// <summary>One node holds many small models that have an origin.</summary>
    private async Task MeasureModelsAsync()
    {
        await using var node = CreateNode("models");
        await node.CreateNetworkAsync();
        await node.PlantAsync(
            Enumerable.Range(0, options.Models)
                .Select(i =>
                    new SparseModel($"m{i}", [2 * Mebibyte, 2 * Mebibyte], ReplicationPolicy.Default.SliceBytes)),
            origin);
        var size = $"{options.Models} models";
        await using var rival = await MeasureStartAsync(node, size, "");
        await MeasureRestAsync(node, rival, size, "");
        var shares = await Task.WhenAll(
            node.Process.MeasureCpuShareAsync(options.IdleWindow),
            rival.Process.MeasureCpuShareAsync(options.IdleWindow));
        table.Add($"{size}: idle, share of a core", "%", 100 * shares[0], 100 * shares[1], "0.5 %");
        table.Add($"{size}: `status`, CPU time", "s", node.MeasureCommand("status", CommandRounds), target: "0.1 s");
        table.Add($"{size}: `ls`, CPU time", "s", node.MeasureCommand("ls", CommandRounds), target: "0.3 s");
        table.Add($"{size}: state folder per model", "kB", await node.MeasureStateGrowthAsync() / 1e3 / options.Models);
    }

    private BenchNode CreateNode(string name) => new(Path.Combine(root, name), options.Timeout);

    private static double GetMegabytes(PeerProcess process) => process.GetMemoryBytes("RssAnon") / 1e6;

    // The kernel's high-water mark includes mapped files, so anonymous memory has to be sampled.
    private static async Task<double> MeasurePeakAsync(PeerProcess process, Task work)
    {
        var peak = 0.0;
        await foreach (var _ in Pause.Every(_samplePeriod, CancellationToken.None))
        {
            peak = Math.Max(peak, GetMegabytes(process));
            if (work.IsCompleted) break;
        }
        await work;
        return peak;
    }
}
