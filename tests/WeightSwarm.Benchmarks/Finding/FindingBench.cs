using System.Diagnostics;
using System.Text.Json;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Relay;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Benchmarks.Finding;

/// <summary>Measures a search by name among dead addresses.</summary>
internal sealed class FindingBench(string work, ShapedInternet internet, BenchDht dht)
{
    private const string Model = "lab/vanished";
    private const int DeadAddresses = 98, GoalSeconds = 30;

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "rounds", "folder");
        if (!Privileges.CanUseNamespaces) throw new BenchUsageException("network namespaces require privileges");
        return RunAsync(options).GetAwaiter().GetResult() ? 0 : 1;
    }

    private static async Task<bool> RunAsync(BenchOptions options)
    {
        using var scratch = new Scratch(options.GetText("folder", Path.GetTempPath()));
        using var internet = new ShapedInternet(mbit: 0);
        await using var dht = await BenchDht.StartAsync(internet, site: 0);
        var bench = new FindingBench(scratch.Work, internet, dht);
        return await bench.MeasureSearchAsync(options.GetNumber("rounds", 3));
    }

    private async Task<bool> MeasureSearchAsync(int rounds)
    {
        var (folder, commit) = CreateClone();
        var (key, id) = (Convert.ToHexStringLower(FinderProtocol.GetDhtKey(Model)), "");
        dht.AnnounceDead(key, DeadAddresses);
        await using var first = await StartAsync(internet.AddServer(1), 1);
        await using var second = await StartAsync(internet.AddServer(2), 2);
        for (var site = 1; site <= 2; site++)
        {
            Ask(site, "network", "create", "bench");
            using var added = JsonDocument.Parse(Ask(
                site, "add", folder, "--name", Model, "--revision", commit, "--licence", "MIT", "--force",
                "--origin", $"https://hub.example.org/{Model}/resolve/{commit}/"));
            id = added.RootElement.GetProperty("model").GetProperty("info_hash_v1").GetString()!;
            await dht.WaitForAnnounceAsync(key, site);
            await dht.WaitForAnnounceAsync(id, site);
        }
        dht.AnnounceDead(id, DeadAddresses);
        var (home, worst) = (internet.AddHome(3), 0.0);
        Console.WriteLine($"seconds to restore 1 MB behind NAT, from 2 holders among {DeadAddresses + 2} addresses");
        for (var round = 0; round < rounds; round++)
        {
            var byName = TimeRestore(home, $"{Model}@{commit}", "--anywhere");
            var byLink = TimeRestore(home, $"magnet:?xt=urn:btih:{id}");
            Console.WriteLine($"by name {byName:0.0}, by magnet link {byLink:0.0}");
            worst = Math.Max(worst, byName);
        }
        Console.WriteLine(
            $"by name, worst: {worst:0.0}; goal {GoalSeconds}: {(worst <= GoalSeconds ? "met" : "missed")}");
        return worst <= GoalSeconds;
    }

    private double TimeRestore(string machine, string model, params string[] options)
    {
        var (target, watch) = (Path.Combine(work, "restored"), Stopwatch.StartNew());
        Command.GetOutput("/usr/sbin/ip",
        [
            "netns", "exec", machine, DaemonProcess.Executable, "--state", "/nonexistent", "restore", model, target,
            "--dht-node", BenchDht.Bootstrap, "--timeout", "5min", .. options,
        ]);
        var seconds = watch.Elapsed.TotalSeconds;
        Directory.Delete(target, recursive: true);
        return seconds;
    }

    private (string Folder, string Commit) CreateClone()
    {
        var (folder, weights) = (Directory.CreateDirectory(Path.Combine(work, "clone")).FullName, new byte[1_000_000]);
        new Random(1).NextBytes(weights);
        File.WriteAllBytes(Path.Combine(folder, "model.bin"), weights);
        return (folder, Command.GetOutput("/bin/sh", "-ec", """
            cd "$0"; git init --quiet; git add .
            git -c user.name=bench -c user.email=bench@example.org commit --quiet --message weights; git rev-parse HEAD
            """, folder).Trim());
    }

    private string GetState(int site) => Path.Combine(work, $"s{site}");

    private Task<DaemonProcess> StartAsync(string machine, int site) =>
        DaemonProcess.StartInNamespaceAsync(machine, GetState(site), "--dht-node", BenchDht.Bootstrap);

    private string Ask(int site, params string[] command) =>
        Command.GetOutput(DaemonProcess.Executable, ["--state", GetState(site), "--json", .. command]);
}
