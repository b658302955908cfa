using System.Globalization;
using System.Net;
using System.Text.Json;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Security;

/// <summary>
/// Hostile peers of every kind flood one daemon while two honest nodes keep gossiping through it. The CPU time is only
/// printed here; <c>tests/bench flood</c> measures it.
/// </summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class GarbageFloodTests(ITestOutputHelper output)
{
    private const int Seed = 20_270_401;
    private const int PeersOfEachKind = 2, BytesPerSecond = 10_000_000;
    private const long MaxGrowth = 64L << 20;

    [Fact]
    public async Task GarbageFlood_BansHostilePeers_AndServesHonestOnes()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        var victim = swarm[0];
        var peers = CreateHostilePeers(victim, NetworkInvite.Parse(await swarm.InviteAsync(), out _)!.Network);
        await AssertRecordPropagatesAsync(swarm, 1, 16);
        var (memory, cpu) = (GetResidentBytes(victim), GetCpuSeconds(victim));
        using var stop = new CancellationTokenSource();
        var attack = Task.WhenAll(peers.Select(p => p.RunAsync(stop.Token)));
        var started = TimeProvider.System.GetTimestamp();
        var known = peers.Where(p => p.IsIdentifiable).Select(p => p.Id.ToString()).ToHashSet();
        await swarm.UntilAsync(
            async () => GetBannedIds(await victim.AskAsync("peers")).IsSupersetOf(known),
            "every hostile peer to be banned");
        output.WriteLine($"banned after {FormatElapsedSeconds(started)} s");
        // Records must pass through the victim during the flood: the other two nodes are its neighbours.
        for (var round = 0; round < 3; round++)
            await AssertRecordPropagatesAsync(swarm, 1 + round % 2, 32 << round);
        output.WriteLine(
            $"{peers.Sum(p => p.BytesSent) >> 20} MiB sent in {FormatElapsedSeconds(started)} s over " +
            $"{peers.Sum(p => p.Connections)} connections; the victim used {GetCpuSeconds(victim) - cpu:F1} s of CPU " +
            "time");
        var growth = GetResidentBytes(victim) - memory;
        output.WriteLine($"resident memory grew by {growth >> 20} MiB");
        await stop.CancelAsync();
        await attack;
        Assert.True(victim.IsRunning, victim.LogTail);
        Assert.True(growth < MaxGrowth, $"resident memory grew by {growth >> 20} MiB");
        var bans = GetBannedIds(await victim.AskAsync("peers"));
        Assert.Empty(bans.Except(known));
        foreach (var peer in peers) peer.Dispose();
    }

    [Fact]
    public async Task Ban_SurvivesDaemonKill()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var victim = swarm[0];
        var network = NetworkInvite.Parse(await swarm.InviteAsync(), out _)!.Network;
        var address = new IPEndPoint(IPAddress.Loopback, victim.GossipPort);
        using var peer = new HostilePeer(
            address, network, Garbage.ForgedRecords, Seed, BytesPerSecond, Eventually.Every);
        using var stop = new CancellationTokenSource();
        var attack = peer.RunAsync(stop.Token);
        await swarm.UntilAsync(
            async () => GetBannedIds(await victim.AskAsync("peers")).Contains(peer.Id.ToString()),
            "the peer to be banned");
        await stop.CancelAsync();
        await attack;

        await victim.KillAsync();
        await victim.RestartAsync();
        Assert.Equal([peer.Id.ToString()], GetBannedIds(await victim.AskAsync("peers")));
    }

    private static List<HostilePeer> CreateHostilePeers(DaemonProcess victim, NetworkId network)
    {
        var address = new IPEndPoint(IPAddress.Loopback, victim.GossipPort);
        var seed = Seed;
        // The victim limits connections by address, and the raw peers alone use up the limit of 127.0.0.1.
        var source = IPAddress.Parse("127.0.0.2");
        return [.. Enum.GetValues<Garbage>().SelectMany(kind => Enumerable.Range(0, PeersOfEachKind).Select(_ =>
            new HostilePeer(address, network, kind, seed++, BytesPerSecond, Eventually.Every)
            {
                GrpcSource = source,
            }))];
    }

    /// <summary>
    /// Changes a node's donation size, which publishes a new record, and waits until all other nodes have it.
    /// </summary>
    private static async Task AssertRecordPropagatesAsync(Swarm swarm, int author, int mebibytes)
    {
        await swarm.DonateAsync(author, $"{mebibytes}MiB");
        var authorId = (await swarm[author].AskAsync("status")).GetProperty("node_id").GetString()!;
        var others = Enumerable.Range(0, 3).Where(n => n != author);
        await swarm.UntilAsync(async () =>
        {
            foreach (var node in others)
                if (!IsDonating(await swarm[node].AskAsync("peers"), authorId, mebibytes)) return false;
            return true;
        }, $"node {author} to be seen donating {mebibytes} MiB");
    }

    private static bool IsDonating(JsonElement reply, string node, int mebibytes) =>
        reply.GetProperty("peers").EnumerateArray().Any(p =>
            p.GetProperty("node_id").GetString() == node &&
            p.GetProperty("donated_bytes").GetInt64() == (long)mebibytes << 20);

    private static HashSet<string> GetBannedIds(JsonElement reply) =>
        [.. reply.GetProperty("bans").EnumerateArray().Select(b => b.GetProperty("node_id").GetString()!)];

    private static long GetResidentBytes(DaemonProcess daemon)
    {
        var line = File.ReadLines($"/proc/{daemon.Pid}/status")
            .First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal));
        var kibibytes = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        return 1024 * long.Parse(kibibytes, CultureInfo.InvariantCulture);
    }

    private static double GetCpuSeconds(DaemonProcess daemon)
    {
        var fields = File.ReadAllText($"/proc/{daemon.Pid}/stat").Split(") ")[1].Split(' ');
        return fields[11..13].Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture)) / 100.0;
    }

    private static string FormatElapsedSeconds(long started) =>
        TimeProvider.System.GetElapsedTime(started).TotalSeconds.ToString("F1", CultureInfo.InvariantCulture);
}
