using System.Diagnostics;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>
/// Runs a public network with default options, default timers and a DHT, and reads the kernel's counters of each node.
/// None of them grows when other tests load the machine. <c>tests/bench idle</c> measures the rarer jobs too.
/// </summary>
public sealed class IdleNetworkTests(ITestOutputHelper output) : IDisposable
{
    private const int Holder = 0, DhtMachine = 3;

    // Long enough for everything that runs once a minute.
    private const int QuietSeconds = 65;

    // Per second. The bytes are 2 GB a month and 50 MB a day.
    private const double MaxPackets = 5, MaxWakeUps = 30, MaxNetworkBytes = 770, MaxWrittenBytes = 578;
    private const double MaxCpuShare = 0.02;

    // Status leaves out local peer discovery, the search for a router, failed connection attempts, ARP and ICMP.
    private const long MaxUncountedBytes = 20_000;

    // A missed announcement would take 15 minutes.
    private static readonly TimeSpan _announceTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(4);

    private readonly WorkFolder _work = new();

    public void Dispose() => _work.Dispose();

    [NamespaceFact]
    public async Task DefaultNetwork_FallsQuiet_AnnouncesNewModels_AndReportsItsTraffic()
    {
        await using var internet = await PrivateInternet.CreateAsync(DhtMachine + 1);
        await internet.AssertClosedAsync();
        // In a smaller DHT, each node would reply so often that libtorrent blocks it.
        await using var dht = await StockDht.StartAsync(internet, DhtMachine, nodes: 24);
        await using var holder = await StartAsync(Holder);
        await using var reader = await StartAsync(1);
        await using var donor = await StartAsync(2);
        DaemonProcess[] nodes = [holder, reader, donor];
        // One copy, because a node on an overloaded machine puts off copying for minutes. A restore does not wait.
        await holder.AskAsync("network", "create", "quiet", "--copies", "1");
        await holder.InviteAsync(reader, donor);
        await donor.AskAsync("donate", "100MB", _work.At("donation"));
        var first = await AddAndAwaitAnnouncementAsync(holder, dht, seed: 1);
        await Eventually.True(
            async () => (await reader.RunAsync("show", "org/model1")).ExitCode == 0, _timeout, () => reader.LogTail);
        await reader.AssertRestoresAsync("org/model1", _work.At("model1"));

        await Task.WhenAll(nodes.Select(AssertFallsQuietAsync));
        await AssertStillProbesAsync(_work.At("donation"));

        await AddAndAwaitAnnouncementAsync(holder, dht, seed: 2);
        foreach (var node in nodes) await AssertStatusMatchesInterfaceAsync(node);

        await holder.StopAsync();
        var beforeRestart = dht.CountAnnounces(first, Holder);
        await holder.RestartAsync();
        await AddAndAwaitAnnouncementAsync(holder, dht, seed: 3);
        await Eventually.True(
            () => dht.CountAnnounces(first, Holder) > beforeRestart, _announceTimeout,
            () => $"the first model was not announced after the restart\n{holder.LogTail}");

        Task<DaemonProcess> StartAsync(int machine) => DaemonProcess.StartAsync(
            _work.At($"node{machine}"), internet.Daemon(machine, listen: "") with { DhtNodes = [dht.Bootstrap] });
    }

    private async Task<string> AddAndAwaitAnnouncementAsync(DaemonProcess holder, StockDht dht, int seed)
    {
        var name = $"org/model{seed}";
        var folder = ModelFolder.Create(_work.At($"model{seed}"), seed, shards: 2, ModelFolder.MiB);
        await holder.AskAsync("add", folder, "--name", name, "--licence", "MIT", "--force");
        var waited = Stopwatch.StartNew();
        // The newest model is last by name.
        var infoHash = (await holder.ListAsync("info_hash_v1"))[^1].Split(' ')[1];
        await Eventually.True(
            () => dht.CountAnnounces(infoHash, Holder) > 0, _announceTimeout,
            () => $"{name} was not announced\n{holder.LogTail}");
        output.WriteLine($"{name} was announced after {waited.Elapsed.TotalSeconds:0.0} s");
        return infoHash;
    }

    private async Task AssertFallsQuietAsync(DaemonProcess node)
    {
        var (name, meter, watch) = (Path.GetFileName(node.State), new ProcessMeter(node.Pid), Stopwatch.StartNew());
        List<(double Seconds, ProcessUsage Usage)> samples = [];
        await foreach (var _ in Eventually.Every(TimeSpan.FromSeconds(1), CancellationToken.None))
        {
            var (now, usage) = (watch.Elapsed.TotalSeconds, meter.Read());
            samples.Add((now, usage));
            var start = samples.FindLastIndex(sample => now - sample.Seconds >= QuietSeconds);
            if (start < 0) continue;
            var (seconds, used) = (now - samples[start].Seconds, usage - samples[start].Usage);
            var report = $"{name}, in the last {seconds:0} of {now:0} s: {used}";
            // Every window counts here, because libtorrent ends an unused disk thread after a minute even if it spins.
            Assert.True(used.CpuSeconds <= MaxCpuShare * seconds, $"too much CPU time: {report}");
            if (IsQuiet(used, seconds))
            {
                output.WriteLine(report);
                return;
            }
            Assert.True(watch.Elapsed < _timeout, $"not quiet: {report}\n{node.LogTail}");
        }
    }

    // Another daemon asks in this way whether the folder is in use. With only the idle polls, it would take over 30 s.
    private static async Task AssertStillProbesAsync(string donation)
    {
        var (probe, watch) = (Path.Combine(donation, ".weightswarm-probe"), Stopwatch.StartNew());
        for (var round = 0; round < 3; round++)
        {
            await File.WriteAllTextAsync(probe, "");
            await Eventually.True(
                () => !File.Exists(probe), TimeSpan.FromSeconds(28) - watch.Elapsed, () => $"{probe} is still there");
        }
    }

    private static bool IsQuiet(ProcessUsage used, double seconds) =>
        used.Packets <= MaxPackets * seconds
        && used.SentBytes + used.ReceivedBytes <= MaxNetworkBytes * seconds
        && used.WakeUps <= MaxWakeUps * seconds
        && used.WrittenBytes <= MaxWrittenBytes * seconds;

    private async Task AssertStatusMatchesInterfaceAsync(DaemonProcess node)
    {
        var meter = new ProcessMeter(node.Pid);
        var before = meter.Read();
        var totals = (await node.AskAsync("status")).GetProperty("traffic").GetProperty("since_start");
        var after = meter.Read();
        var month = (await node.AskAsync("status")).GetProperty("limits").GetProperty("monthly");
        var sinceStart = totals.GetProperty("sent_bytes").GetInt64() + totals.GetProperty("received_bytes").GetInt64();
        Assert.InRange(month.GetProperty("bytes").GetInt64(), sinceStart, 2 * sinceStart);
        output.WriteLine($"{Path.GetFileName(node.State)}: status has {totals}, and the kernel {after}");
        // Headers are partly estimated, and a virtual interface passes many segments under one header.
        var headerError = (after.SentBytes + after.ReceivedBytes) / 20;
        AssertDirection("sent", before.SentBytes - MaxUncountedBytes, after.SentBytes);
        AssertDirection("received", before.ReceivedBytes - MaxUncountedBytes, after.ReceivedBytes);

        void AssertDirection(string direction, long min, long max)
        {
            var all = totals.GetProperty($"{direction}_bytes").GetInt64();
            var dht = totals.GetProperty($"dht_{direction}_bytes").GetInt64();
            Assert.InRange(all, min - headerError, max + headerError);
            Assert.InRange(dht, 1, all);
            Assert.InRange(totals.GetProperty($"gossip_{direction}_bytes").GetInt64(), 1, all - dht);
        }
    }
}
