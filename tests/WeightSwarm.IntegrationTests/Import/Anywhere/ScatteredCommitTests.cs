using System.Globalization;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;
using static WeightSwarm.IntegrationTests.Import.Anywhere.VanishedModelTests;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>One command with default options collects a commit that no network has all of.</summary>
public sealed class ScatteredCommitTests(ITestOutputHelper output)
{
    private const string Model = "lab/Scattered-7B";
    private const int Cache = 1, Clone = 2, Gateway = 3, Home = 4, Forger = 5, Stranger = 6, MovedClone = 7;
    private const int WeightBytes = 8_000_000, BytesBeforeOutage = WeightBytes * 3 / 4;

    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(4);

    [NamespaceFact]
    public async Task Commit_ComesFromACacheALateCloneAndAHome_DespiteAnOutageAndAForger()
    {
        await using var nodes = new LoneNodes();
        await nodes.StartAsync();
        var (key, target) = (LoneNodes.GetKey(Model), nodes.Work.At("got"));
        var commit = new HubRepository(Model, CreateFiles(nodes.Work.At("real"), seed: 1));
        nodes.Hub.Add(commit);
        await AdoptCacheAsync(await nodes.AddNodeAsync(Cache), commit, nodes.Work.At("cache"), GetWeights(4, 5, 6));
        await AddHomeBehindGatewayAsync(nodes, lacks: ["README.md", "notes/", .. GetWeights(2, 3, 4)]);
        await nodes.WaitForAnnounceAsync(Cache, key);
        nodes.Hub.Remove(Model);
        var clone = await AddLateCloneAsync(nodes, commit, lacks: GetWeights(1, 2, 6));
        var (forged, contents) = await ForgedCopy.SeedAsync(
            await nodes.AddNodeAsync(Forger), CreateFiles(nodes.Work.At("false"), seed: 2), commit, clone);
        var liar = await nodes.AddLiarAsync(Forger, 7001, key, socket => new(socket, forged, contents));
        foreach (var site in new[] { Clone, Gateway }) await nodes.WaitForAnnounceAsync(site, key);
        await nodes.Internet.AddHomeAsync(Stranger, symmetric: true);
        await MeterAsync(nodes);

        var restore = nodes.RunAsync(
            Stranger, 3 * _timeout, "restore", $"{Model}@{commit.Commit}", target, "--anywhere");
        await Eventually.True(
            async () => restore.IsCompleted || await CountBytesAsync(nodes, "dropped") > 0, _timeout,
            () => "the clone's download has not reached the outage");
        await clone.KillAsync();
        // CommitDownloaderTests has outages of many minutes, in virtual time.
        await Eventually.True(
            () => restore.IsCompleted || ListMissing().SequenceEqual(GetWeights(4)), _timeout,
            () => $"these files are missing, but only one needs the absent holder: {string.Join(", ", ListMissing())}");
        if (restore.IsCompleted) Assert.Fail($"the restore ended during the outage: {await restore}");
        await nodes.MoveAsync(clone, MovedClone);

        AssertRestored(await restore, commit, target);
        Assert.Contains(forged.MetainfoHash, liar.Requested);
        var bytes = commit.Paths.Sum(path => new FileInfo(Path.Combine(commit.Folder, path)).Length);
        var sent = await CountBytesAsync(nodes, "honest");
        output.WriteLine($"the honest holders sent {sent} bytes, with headers, for a commit of {bytes}");
        Assert.InRange(sent, bytes, bytes * 11 / 10);

        IEnumerable<string> ListMissing() => commit.Paths.Where(path => !File.Exists(Path.Combine(target, path)));
    }

    // Quantisations, because a node refuses to share an incomplete set of shards.
    private static string[] GetWeights(params int[] numbers) => [.. numbers.Select(number => $"model-q{number}.bin")];

    /// <summary>Writes files whose sizes are the same for every seed.</summary>
    private static string CreateFiles(string folder, int seed)
    {
        foreach (var (index, path) in GetWeights(1, 2, 3, 4, 5, 6).Index())
            ModelFolder.Write(folder, path, WeightBytes, (seed * 10) + index);
        ModelFolder.Write(folder, "notes/read me.txt", 90, seed);
        ModelFolder.Write(folder, "config.json", 700, seed);
        File.WriteAllText(Path.Combine(folder, "README.md"), $"# Card {seed}\n");
        return GeneratedRepository.WaitUntilClosed(folder);
    }

    private static async Task AddHomeBehindGatewayAsync(LoneNodes nodes, string[] lacks)
    {
        var server = await nodes.StartNodeAsync(
            Gateway, await nodes.Internet.AddServerAsync(Gateway) with { Options = ["--gateway-port", "6895"] });
        var home = await nodes.StartNodeAsync(Home, await nodes.Internet.AddHomeAsync(Home, symmetric: true));
        await server.AskAsync("network", "create", "friends", "--copies", "1");
        await NatSites.JoinAsync(home, await server.AskAsync("invite"));
        await Eventually.True(
            async () => (await server.RunAsync("network", "curator", "add", home.Id)).ExitCode == 0, _timeout,
            () => $"the server does not know the home: {server.LogTail}");
        await home.WaitUntilCuratorAsync();
        await home.AskAsync("donate", "1GB");
        await home.AskAsync(["add", Model, "--hub", LoneNodes.HubUrl, .. lacks.Select(path => $"--exclude={path}")]);
    }

    /// <summary>Shares a clone after the deletion, and then gives the owner's word that it was public.</summary>
    private static async Task<DaemonProcess> AddLateCloneAsync(LoneNodes nodes, HubRepository commit, string[] lacks)
    {
        var (node, folder) = (await nodes.AddNodeAsync(Clone), commit.ToClone(nodes.Work.At("clone")));
        string[] add = ["add", folder, "--licence", "MIT", .. lacks.Select(path => $"--exclude={path}")];
        await node.AskAsync(add);
        await node.AskAsync([.. add, "--origin", $"https://huggingface.co/{Model}/resolve/{commit.Commit}/"]);
        return node;
    }

    /// <summary>Counts what honest holders send the stranger, and cuts the clone's line within a file.</summary>
    private static Task<string> MeterAsync(LoneNodes nodes)
    {
        int[] honest = [Cache, Clone, MovedClone, Gateway, Home];
        return nodes.Internet.RunAsync(NatInternet.Backbone, $$"""
            nft 'table ip meters { counter honest {}; counter dropped {}; chain through {
              type filter hook forward priority 0
              ip daddr != {{NatInternet.GetPublicAddress(Stranger)}} accept
              ip saddr { {{string.Join(", ", honest.Select(NatInternet.GetPublicAddress))}} } counter name honest
              ip saddr != {{NatInternet.GetPublicAddress(Clone)}} accept
              quota over {{BytesBeforeOutage}} bytes counter name dropped drop
            }; }'
            """);
    }

    private static async Task<long> CountBytesAsync(LoneNodes nodes, string counter)
    {
        var listing = await nodes.Internet.RunAsync(NatInternet.Backbone, $"nft list counter ip meters {counter}");
        return long.Parse(Regex.Match(listing, @"bytes (\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
