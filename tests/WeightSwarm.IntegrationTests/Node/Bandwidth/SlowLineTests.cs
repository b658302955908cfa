using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Bandwidth;

/// <summary>Transfers from a home whose line or path is slow.</summary>
[Trait("takes", "long")]
public sealed class SlowLineTests
{
    private const int Server = 0, Holder = 1, Reader = 2;

    [NamespaceFact]
    public async Task Upload_KeepsTheRoutersQueueShort()
    {
        await using var friends = await StartAsync(mebibytes: 20);
        var router = NatInternet.GetRouter(Holder);
        await friends.Internet.RunAsync(router, "tc qdisc add dev wan root tbf rate 8mbit burst 16k latency 600ms");
        await friends.Internet.RunAsync(
            NatInternet.GetHost(Holder), "ip route change default via 192.168.1.1 congctl reno");

        var restore = friends.RestoreAsync(Server);
        List<long> queued = [];
        while (!restore.IsCompleted)
        {
            var queue = JsonSerializer.Deserialize<JsonElement>(
                await friends.Internet.RunAsync(router, "sleep 0.2; tc -json -stats qdisc show dev wan"))[0];
            if (queue.GetProperty("bytes").GetInt64() > 4_000_000) queued.Add(queue.GetProperty("backlog").GetInt64());
        }
        await restore;

        // The line sends 200 kB in 200 ms.
        Assert.InRange(queued.Order().ElementAt(queued.Count / 2), 0, 200_000);
    }

    [NamespaceFact]
    public async Task ThrottledDirectPath_GivesWayToTheRelay()
    {
        const int mebibytes = 8;
        await using var friends = await StartAsync(mebibytes);
        await friends.Internet.RunAsync(NatInternet.GetRouter(Holder), $$"""
            nft 'add chain ip home isp { type filter hook forward priority 0; }'
            nft 'add rule ip home isp ip daddr {{NatInternet.GetPublicAddress(Reader)}} \
              limit rate over 40 kbytes/second burst 128 kbytes drop'
            """);

        await friends.RestoreAsync(Reader);

        Assert.InRange(await GetRelayedBytesAsync(friends), mebibytes * ModelFolder.MiB / 2, long.MaxValue);
    }

    [NamespaceFact]
    public async Task HoldersRateLimit_DoesNotMoveTheTransferToTheRelay()
    {
        const int mebibytes = 6;
        await using var friends = await StartAsync(mebibytes);
        await friends[Holder].AskAsync("limits", "set", "--up", "120kB");

        await friends.RestoreAsync(Reader);

        Assert.InRange(await GetRelayedBytesAsync(friends), 0, mebibytes * ModelFolder.MiB / 3);
    }

    private static async Task<long> GetRelayedBytesAsync(FriendsNetwork friends) =>
        (await friends[Server].AskAsync("status")).GetProperty("relay").GetProperty("month_bytes").GetInt64();

    private static async Task<FriendsNetwork> StartAsync(int mebibytes)
    {
        var friends = new FriendsNetwork();
        try
        {
            await friends.StartAsync(
                await friends.Internet.AddServerAsync(Server), await friends.Internet.AddHomeAsync(Holder),
                await friends.Internet.AddHomeAsync(Reader));
            // The direct path is TCP, and the holder still needs the relay for tunnels.
            await friends.Internet.ForwardAsync(Holder, 6891, 6891);
            foreach (var site in new[] { Holder, Reader }) await friends.WaitUntilBehindNatAsync(site);
            await friends.AddModelAsync(Holder, mebibytes);
            return friends;
        }
        catch
        {
            await friends.DisposeAsync();
            throw;
        }
    }
}
