using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Models;

/// <summary>
/// The models benchmark for models stored in a donation. One daemon adds them in place. The files are copied directly
/// into a second daemon's donation, as if its database had been lost, because with real timings the planner would take
/// hours to fetch so many. The second daemon verifies them all and is then restarted.
/// </summary>
internal static class DonatedBench
{
    private sealed record Result(
        int Models, double VerifySeconds, double StopSeconds, double StartSeconds, double IdleShare,
        long ResidentBytes, long AnonymousBytes);

    public static int Run(BenchOptions options)
    {
        var name = $"weightswarm-donated-{Guid.NewGuid():N}"[..30];
        var root = Path.Combine(options.GetText("folder", Path.GetTempPath()), name);
        try
        {
            var idle = TimeSpan.FromSeconds(options.GetNumber("seconds", 60));
            var result = MeasureAsync(root, options.GetNumber("models", 2000), idle).GetAwaiter().GetResult();
            Print(result);
            if (options.GetText("json", "") is { Length: > 0 } path) Report.Save(path, "models-donated", result);
            return 0;
        }
        finally
        {
            if (Directory.Exists(root)) Directory.Delete(root, recursive: true);
        }
    }

    private static async Task<Result> MeasureAsync(string root, int models, TimeSpan idle)
    {
        ModelsBench.CreateModels(root, models);
        var (source, _) = await DaemonProcess.StartAsync(Path.Combine(root, "a"));
        await using (source)
        {
            await source.Control.CreateNetworkAsync(
                new CreateNetworkRequest { Name = "bench", Copies = 1, Domains = "node" });
            List<ModelInfo> added = [];
            for (var i = 0; i < models; i++)
            {
                added.Add(await ModelsBench.AddAsync(source, root, i));
                if (i % 100 == 99) Console.Error.WriteLine($"{i + 1} of {models} added");
            }
            var invite = (await source.Control.InviteAsync(new InviteRequest())).Invite;
            var (verify, stop) = await FillAsync(root, invite, added);
            return await RestartAsync(root, models, idle, verify, stop);
        }
    }

    private static async Task<(double Verify, double Stop)> FillAsync(
        string root, string invite, List<ModelInfo> models)
    {
        var donation = Path.Combine(root, "donation");
        // Copy the manifests too: fetching thousands of them is irrelevant to startup time.
        foreach (var file in Directory.EnumerateFiles(
            Path.Combine(root, "a", "content"), "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(root, "b", Path.GetRelativePath(Path.Combine(root, "a"), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
        var (daemon, _) = await DaemonProcess.StartAsync(Path.Combine(root, "b"));
        await using (daemon)
        {
            await daemon.Control.JoinNetworkAsync(new JoinNetworkRequest { Invite = invite });
            while ((await daemon.Control.ListAsync(new ListRequest())).Models.Count < models.Count)
                await Pause.BetweenPollsAsync();
            // The planner fetches nothing until there is a donation.
            StageModels(root, donation, models);
            var from = TimeProvider.System.GetTimestamp();
            await daemon.Control.DonateAsync(new DonateRequest { Bytes = 10_000_000_000, Path = donation });
            Directory.Delete(Path.Combine(donation, "models"));
            Directory.Move($"{donation}-models", Path.Combine(donation, "models"));
            await ModelsBench.WaitUntilHeldAsync(daemon, models.Count);
            var verify = TimeProvider.System.GetElapsedTime(from).TotalSeconds;
            await ModelsBench.WaitUntilIdleAsync(daemon);
            return (verify, (await daemon.StopAsync()).TotalSeconds);
        }
    }

    private static async Task<Result> RestartAsync(
        string root, int models, TimeSpan idle, double verify, double stop)
    {
        var from = TimeProvider.System.GetTimestamp();
        var (daemon, _) = await DaemonProcess.StartAsync(Path.Combine(root, "b"));
        await using (daemon)
        {
            await ModelsBench.WaitUntilHeldAsync(daemon, models);
            var start = TimeProvider.System.GetElapsedTime(from).TotalSeconds;
            await ModelsBench.WaitUntilIdleAsync(daemon);
            var share = await daemon.MeasureCpuShareAsync(idle);
            return new Result(
                models, verify, stop, start, share, daemon.GetMemoryBytes("VmRSS"), daemon.GetMemoryBytes("RssAnon"));
        }
    }

    /// <summary>Stages the files next to the future donation, to be moved to DONATION/models/MODEL-ID/NAME.</summary>
    private static void StageModels(string root, string donation, List<ModelInfo> models)
    {
        for (var i = 0; i < models.Count; i++)
        {
            var name = models[i].Name.Replace("/", "--", StringComparison.Ordinal);
            var folder = Path.Combine($"{donation}-models", models[i].InfoHashV2, name);
            Directory.CreateDirectory(folder);
            foreach (var file in Directory.EnumerateFiles(ModelsBench.GetFolder(root, i)))
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }
    }

    private static void Print(Result r)
    {
        Console.WriteLine($"{r.Models} models verified in a donation in {r.VerifySeconds:0} s, " +
            $"stopped in {r.StopSeconds:0.0} s");
        ModelsBench.PrintRow("start", $"{r.StartSeconds:0.0} s", r.StartSeconds / 30);
        ModelsBench.PrintRow("idle", $"{r.IdleShare:P2} of a core", r.IdleShare / 0.02);
        ModelsBench.PrintRow("resident memory", $"{r.ResidentBytes / 1e6:0} MB", r.ResidentBytes / 400e6);
        Console.WriteLine($"of which anonymous memory {r.AnonymousBytes / 1e6:0} MB");
    }
}
