using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using Xunit.Sdk;
using Xunit.v3;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>The barrier, the seeds and the saved logs that the other tests rely on.</summary>
public sealed class TestHarnessTests
{
    [Fact]
    public async Task Settle_WaitsForWorkThatPassesBetweenTheLoops_ButNotForPeers()
    {
        const int Hops = 2_000;
        using var work = new WorkFolder();
        var queue = new ReplicaWorkQueue();
        await using var node = await InProcessDaemon.StartAsync(work.Path, replace: s => s.AddSingleton(queue));
        var core = await node.GetInboxAsync();
        var done = 0;
        void Hop() => queue.Watch(default, Task.Run(() => Interlocked.Increment(ref done)), count =>
        {
            if (count < Hops) core.PostMarker(Hop);
            return Task.CompletedTask;
        });

        queue.Watch(new TaskCompletionSource().Task, needsPeers: true);
        Hop();
        await node.SettleAsync();

        Assert.Equal(Hops, Volatile.Read(ref done));
    }

    [Fact]
    public async Task SameSeed_GivesTheSameNodeAndNetwork_AndNoSeedGivesNewOnesWithoutABarrier()
    {
        var seed = Convert.ToHexString(TestScope.Current.NextSeed());
        var (first, second) = (await FoundNetworkAsync(seed), await FoundNetworkAsync(seed));
        var (third, fourth) = (await FoundNetworkAsync(""), await FoundNetworkAsync(""));

        Assert.Equal(first, second);
        Assert.True(first.HasBarrier);
        Assert.Distinct([first.Node, third.Node, fourth.Node, first.Network, third.Network, fourth.Network]);
        Assert.False(third.HasBarrier);
    }

    [Fact]
    public async Task StoppedDaemon_KeepsItsPorts_AndStartsOnThemAgain()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.Path);
        var start = new DaemonStart { GossipPort = node.GossipPort, TorrentPort = node.TorrentPort };
        await node.KillAsync();

        // Like the kernel's search for a free port, a plain bind fails if any socket has the port.
        var taken = await RunResult.RunAsync(
            "python3", ["-c", $"import socket; socket.socket().bind(('127.0.0.1', {start.GossipPort}))"]);
        await node.RestartAsync(start);

        Assert.Contains("Address already in use", taken.Error, StringComparison.Ordinal);
        Assert.Equal((start.GossipPort, start.TorrentPort), (node.GossipPort, node.TorrentPort));
    }

    [Fact]
    public void ShortSeed_IsRefused() => Assert.Contains(
        TestOptions.SeedVariable, Assert.Throws<DaemonSetupException>(() => TestOptions.Read(_ => "01")).Message);

    [Fact]
    public async Task FailedTest_KeepsTheWholeLogOfItsDaemon_AndNamesTheSeed()
    {
        using var work = new WorkFolder();
        await using (var node = await DaemonProcess.StartAsync(work.At("state")))
        {
            await node.KillAsync();
            await node.RestartAsync();
        }
        var id = TestContext.Current.Test!.UniqueID;
        var failure = TestFailed.FromException(new InvalidOperationException(), id, id, id, id, id, id, 0, "", null);

        new TestScopeSink(NullMessageSink.Instance, work.At("logs")).OnMessage(failure);

        var log = Assert.Single(Directory.GetFiles(work.At("logs"), "*", SearchOption.AllDirectories));
        Assert.Contains(nameof(FailedTest_KeepsTheWholeLogOfItsDaemon_AndNamesTheSeed), log);
        Assert.Equal(2, File.ReadLines(log).Count(line => line.StartsWith("weightswarm ", StringComparison.Ordinal)));
        Assert.Contains($"WEIGHTSWARM_SEED={TestScope.RunSeed}", failure.Output);
        Assert.Contains(Path.GetDirectoryName(log)!, failure.Output);
    }

    private static async Task<(string Node, string Network, bool HasBarrier)> FoundNetworkAsync(string seed)
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(
            work.Path, new DaemonStart { Wrapper = ["env", $"{TestOptions.SeedVariable}={seed}"] });
        await node.AskAsync("network", "create", "test");
        var network = (await node.AskAsync("status")).GetProperty("network").GetProperty("network_id").GetString()!;
        return (node.Id, network, await SettleRequest.SendAsync(node.State));
    }
}
