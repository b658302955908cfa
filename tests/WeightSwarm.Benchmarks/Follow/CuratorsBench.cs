using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>
/// Compares several curators that follow one lab with a single one. Each has its own line to the lab. Targets for four:
/// 0.35 of the time, and 1.1 times the lab's bytes.
/// </summary>
internal static class CuratorsBench
{
    private sealed record Result(int Models, long Bytes, int Mbit, Backfill Alone, List<Backfill> Together);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(
            arguments, "curators", "models", "bytes", "large", "mbit", "pace", "rounds", "cut", "folder", "json");
        foreach (var name in new[] { "curators", "models", "mbit", "rounds" })
            if (options.GetNumber(name, 1) < 1)
                throw new BenchUsageException($"--{name} must be at least 1");
        if (options.GetText("pace", "real") is not ("real" or "drill"))
            throw new BenchUsageException("--pace takes real or drill");

        var result = RunAsync(options).GetAwaiter().GetResult();
        Print(result);
        if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "curators", result);
        return 0;
    }

    private static async Task<Result> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        var models = MockLab.Create(
            scratch.Work, options.GetNumber("models", 100), options.GetBytes("bytes", 400_000_000),
            hasLargeModels: options.GetNumber("large", 0) > 0);
        var bytes = models.Sum(model => new DirectoryInfo(model.Folder).GetFiles().Sum(file => file.Length));
        var mbit = options.GetNumber("mbit", 2);

        async Task<Backfill> MeasureAsync(int curators)
        {
            await using var network = new CuratorNetwork(scratch.Work, models);
            await network.StartAsync(curators, options.GetText("pace", "real"), mbit * 1e6 / 8, 2 * bytes);
            var backfill = await network.FollowAsync(TimeSpan.FromSeconds(options.GetNumber("cut", 3600)));
            await Console.Error.WriteLineAsync($"{backfill}");
            return backfill;
        }

        async Task<List<Backfill>> MeasureRoundsAsync()
        {
            List<Backfill> rounds = [];
            while (rounds.Count < options.GetNumber("rounds", 3))
                rounds.Add(await MeasureAsync(options.GetNumber("curators", 4)));
            return rounds;
        }

        // The lines are so slow that the networks do not compete for the processor.
        var (alone, together) = (Task.Run(() => MeasureAsync(curators: 1)), Task.Run(MeasureRoundsAsync));
        await Task.WhenAll(alone, together);
        return new Result(models.Count, bytes, mbit, await alone, await together);
    }

    private static void Print(Result result)
    {
        Console.WriteLine(
            $"{result.Models} repositories, {result.Bytes / 1e6:0} MB; a line of {result.Mbit} Mbit/s needs " +
            $"{result.Bytes * 8 / (result.Mbit * 1e6):0} s");
        Console.WriteLine("curators  seconds  of one's time  MB fetched  of the lab's bytes");
        foreach (var (curators, seconds, fetched) in result.Together.Prepend(result.Alone))
            Console.WriteLine(
                $"{curators,8}{seconds,9:0}{seconds / result.Alone.Seconds,15:0.00}{fetched / 1e6,12:0}" +
                $"{(double)fetched / result.Bytes,20:0.00}");
        Console.WriteLine("goals for four curators: at most 0.35 of one's time, and 1.10 of the lab's bytes");
    }
}
