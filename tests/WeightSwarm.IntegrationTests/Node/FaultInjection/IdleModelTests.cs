using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>
/// A daemon whose torrent engine unloads idle torrents from memory, as any daemon with more than about 90 GB does.
/// </summary>
public sealed class IdleModelTests
{
    private const string Model = "org/model";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task IdleModel_AfterRestart_IsServedToStockClientsAndDaemons()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        var folder = await HoldAsync(swarm);
        await swarm[0].AskAsync("show", Model, "--v1", "--torrent", swarm.At("v1.torrent"));
        await swarm[0].KillAsync();
        var engines = new IdleEngineFactory();
        await using var holder = await InProcessDaemon.StartAsync(
            swarm.At("holder"), replace: services => services.AddSingleton<ITorrentEngineFactory>(engines));
        Assert.Equal(0, engines.First!.CountLoaded());

        await StockClient.FetchAsync(swarm.At("v1.torrent"), swarm.At("client"), engines.First.ListenPort);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));

        ModelFolder.AssertSame(folder, Directory.GetDirectories(swarm.At("client")).Single());
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    public async Task StatusAndDoctor_WhileModelsAreLoading_ReportStartupProgress()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "2MiB");
        await HoldAsync(swarm);
        using var resume = new ManualResetEventSlim();
        var lookups = 0;
        // The first lookup is for the list of models, and the second is part of loading the first of them.
        ModelListing Find(SwarmCore? core, Hash256 model)
        {
            if (Interlocked.Increment(ref lookups) == 2) resume.Wait(_timeout);
            return ModelListing.Find(core, model);
        }
        await using var holder = InProcessDaemon.Launch(swarm.At("holder"), replace: services => services.AddSingleton(
            provider => new ListingLookup(provider.GetRequiredService<SwarmHandle>(), Find)));
        await Eventually.True(() => Volatile.Read(ref lookups) == 2, _timeout, () => holder.Log);

        var (status, doctor) = (await holder.RunAsync("status"), await holder.RunAsync("doctor"));
        resume.Set();

        Assert.Equal(4, status.ExitCode);
        Assert.Contains("the daemon is starting (0 of 1 models loaded)", status.Output + status.Error);
        Assert.Contains("daemon-starting", doctor.Output, StringComparison.Ordinal);
        await Eventually.True(async () => (await holder.RunAsync("status")).ExitCode == 0, _timeout, () => holder.Log);
    }

    /// <summary>Leaves a stopped daemon that holds the model in a donation, and returns the model's folder.</summary>
    private static async Task<string> HoldAsync(Swarm swarm)
    {
        await using var holder = await InProcessDaemon.StartAsync(swarm.At("holder"));
        await holder.AskAsync("network", "join", await swarm.InviteAsync());
        await holder.AskAsync("donate", "100MB", swarm.At("donation"));
        var folder = ModelFolder.Create(swarm.At("model"), seed: 34, shards: 3, 2 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        foreach (var node in swarm.Nodes)
        {
            await swarm.WaitForPeersAsync(node, swarm.Nodes.Count);
            await swarm.WaitForCopiesAsync(node, Model, 2);
        }
        return folder;
    }

    private sealed class IdleEngineFactory : ITorrentEngineFactory
    {
        public LibtorrentEngine? First { get; private set; }

        public ITorrentEngine Create(TorrentEngineOptions options)
        {
            var engine = LibtorrentEngine.Create(options with { Memory = options.Memory with { KeepAllBytes = 0 } });
            First ??= engine;
            return engine;
        }
    }
}
