using System.Diagnostics;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Dht;

/// <summary>
/// Measures what announcing in a DHT of realistic size costs several holders at once, and whether they can be found.
/// </summary>
internal sealed class DhtBench(ShapedInternet internet, DhtModel dht) : IAsyncDisposable
{
    private const int DhtSite = 0, SearchSite = 1, FirstHomeSite = 2, SamplesPerProgressLine = 6;
    private const string Commit = "0123456789abcdef0123456789abcdef01234567";

    private static readonly TimeSpan _samplePeriod = TimeSpan.FromSeconds(10);

    private readonly List<Holder> _holders = [];
    private readonly List<(Holder Holder, SearchSeries Series)> _searches = [];

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "only", "skip", "small", "large", "warmup", "seconds", "searches", "folder", "json");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        var results = RunAsync(options).GetAwaiter().GetResult();
        DhtReport.PrintTables(results);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "dht", results);
        return DhtReport.Judge(results) ? 0 : 1;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, series) in _searches) await series.DisposeAsync();
        foreach (var holder in _holders) await holder.DisposeAsync();
    }

    private static async Task<List<HolderResult>> RunAsync(BenchOptions options)
    {
        int GetPositive(string name, int defaultValue) => options.GetNumber(name, defaultValue) is > 0 and var number
            ? number : throw new BenchUsageException($"--{name} must be at least 1");
        var plans = HolderPlan.Select(options);
        var (small, large) = (GetPositive("small", 100), GetPositive("large", 2000));
        var (warmUp, steady) = (GetPositive("warmup", 1500), GetPositive("seconds", 1500));
        var searches = GetPositive("searches", 300);
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0);
        await using var dht = await DhtModel.StartAsync(internet, DhtSite);
        await using var bench = new DhtBench(internet, dht);
        // Holders share their models. They do not meet, because a seed asks the DHT to omit other seeds.
        var models = Enumerable.Range(0, Math.Max(small, large)).Select(CreateModel).ToList();
        foreach (var plan in plans) await bench.AddHolderAsync(plan, models[..(plan.IsLarge ? large : small)], scratch);
        bench.StartSearchers();
        return await bench.MeasureAsync(TimeSpan.FromSeconds(warmUp), TimeSpan.FromSeconds(steady), searches);
    }

    private static SparseModel CreateModel(int number)
    {
        var model = new SparseModel($"m{number}", [1], 1 << 30);
        model.Entry = model.Entry with
        {
            Revision = Commit,
            Origin = $"https://huggingface.co/{model.Entry.Model}/resolve/{Commit}/",
            WasPublic = true,
            ProofHash = Hash256.Compute("never requested"u8),
        };
        return model;
    }

    private async Task AddHolderAsync(HolderPlan plan, List<SparseModel> models, Scratch scratch)
    {
        var holder = new Holder(plan, models, internet, FirstHomeSite + _holders.Count, scratch.Work);
        _holders.Add(holder);
        await holder.PrepareAsync();
        var timeouts = await holder.Router.SetTimeoutsAsync();
        Console.WriteLine(
            $"{plan.Name}: {models.Count} models at {string.Join(" and ", holder.Addresses)}; UDP timeouts {timeouts}");
    }

    private void StartSearchers()
    {
        var machine = internet.AddServer(SearchSite);
        internet.EnableServerIPv6(SearchSite);
        foreach (var holder in _holders)
        {
            var hashes = holder.Models.Select(model => Convert.ToHexStringLower(model.Entry.InfoHashV1.AsSpan()));
            var names = holder.Models.Select(
                model => Convert.ToHexStringLower(FinderProtocol.GetDhtKey(model.Entry.Model)));
            foreach (var address in holder.Addresses)
            {
                _searches.Add((holder, new SearchSeries(dht, machine, address, "v1 hash", hashes)));
                if (!holder.Plan.IsStock)
                    _searches.Add((holder, new SearchSeries(dht, machine, address, "name", names)));
            }
        }
    }

    private async Task<List<HolderResult>> MeasureAsync(TimeSpan warmUp, TimeSpan steady, int searches)
    {
        var (watch, cpuBefore) = (Stopwatch.StartNew(), dht.Process.GetCpuSeconds());
        var first = await MeasurePhaseAsync(
            "warm-up", warmUp, () => Task.WhenAll(_holders.Select(holder => holder.StartAsync())));
        var second = await MeasurePhaseAsync("steady", steady, () => SearchAsync(searches, steady / searches));
        Console.WriteLine(
            $"the DHT model used {100 * (dht.Process.GetCpuSeconds() - cpuBefore) / watch.Elapsed.TotalSeconds:0} % " +
            $"of a core and was overloaded for {dht.CountLateSeconds()} s, which should be near 0");
        List<HolderResult> results = [];
        foreach (var (index, holder) in _holders.Index())
        {
            var found = await Task.WhenAll(ListSeries(holder).Select(series => series.FinishAsync()));
            var (announced, notAnnounced) = holder.ReadStatus();
            results.Add(new HolderResult(
                holder.Plan, holder.Models.Count, first[index], second[index], CountKeys(holder), announced,
                notAnnounced, found));
        }
        return results;
    }

    /// <summary>Samples the routers while an activity runs, and for at least the given time.</summary>
    private async Task<RouterLoad[]> MeasurePhaseAsync(string name, TimeSpan duration, Func<Task> activity)
    {
        foreach (var holder in _holders) await holder.Router.StartPhaseAsync();
        var (watch, running) = (Stopwatch.StartNew(), activity());
        var loads = new RouterLoad[_holders.Count];
        await foreach (var tick in Pause.Every(_samplePeriod, CancellationToken.None))
        {
            foreach (var (index, holder) in _holders.Index()) loads[index] = await holder.Router.SampleAsync();
            if (running.IsCompleted)
            {
                await running;
                CheckProcesses();
                if (watch.Elapsed >= duration) break;
            }
            if ((tick + 1) % SamplesPerProgressLine == 0) PrintProgress($"{name} {watch.Elapsed:h\\:mm\\:ss}", loads);
        }
        return loads;
    }

    private async Task SearchAsync(int searches, TimeSpan period)
    {
        await foreach (var tick in Pause.Every(period, CancellationToken.None))
        {
            foreach (var (_, series) in _searches) series.StartSearch();
            if (tick + 1 == searches) return;
        }
    }

    private void CheckProcesses()
    {
        if (_holders.Select(holder => holder.Process).Append(dht.Process).FirstOrDefault(p => p.HasExited) is { } ended)
            throw new InvalidOperationException($"a holder or the DHT model has exited: {ended.Tail}");
    }

    private void PrintProgress(string time, RouterLoad[] loads)
    {
        foreach (var (holder, load) in _holders.Zip(loads))
        {
            var results = ListSeries(holder).Select(series => series.GetResult()).ToList();
            Console.WriteLine(
                $"{time} {holder.Plan.Name,-11} {load.GigabytesPerMonth,7:0.00} GB a month, {load.PeakEntries,5} NAT " +
                $"entries, {CountKeys(holder),4} keys, found {results.Sum(one => one.Found)} of " +
                $"{results.Sum(one => one.Searches)}");
        }
    }

    private IEnumerable<SearchSeries> ListSeries(Holder holder) =>
        _searches.Where(one => one.Holder == holder).Select(one => one.Series);

    private int CountKeys(Holder holder) => holder.Addresses.SelectMany(dht.ListKeys).Distinct().Count();
}
