using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>A download that is already receiving data still finds a faster holder or relay.</summary>
public sealed class SourceChoiceTests
{
    private const int Server = 0, Holder = 1, Reader = 2, OtherServer = 3, Mebibytes = 16;
    private const long ModelBytes = Mebibytes * ModelFolder.MiB;

    [NamespaceFact]
    public async Task SlowHolder_DoesNotHideARelayedOne_FromARestoreOrTheEndpoint()
    {
        await using var friends = new FriendsNetwork();
        await StartAsync(friends);
        await friends.Swarm.DonateAsync(OtherServer, "100MB");
        await friends.WaitUntilHeldAsync(OtherServer);
        await friends.Swarm.WaitForCopiesAsync(friends[Reader], FriendsNetwork.Model, 2);
        await friends[OtherServer].AskAsync("limits", "set", "--up", "300kB");

        await friends.RestoreAsync(Reader);

        var restored = await GetRelayedBytesAsync(friends, Server);
        Assert.InRange(restored, ModelBytes / 5, long.MaxValue);

        await friends.Swarm.DonateAsync(Reader, "100MB");
        var read = Directory.CreateDirectory(friends.Swarm.At("read")).FullName;
        foreach (var file in Directory.GetFiles(friends.Original, "*.bin"))
        {
            var name = Path.GetFileName(file);
            await friends.Internet.RunAsync(NatInternet.GetHost(Reader), $"""
                curl --noproxy '*' --fail --silent --show-error --retry 5 --output '{read}/{name}' \
                  http://127.0.0.1:6892/{FriendsNetwork.Model}/resolve/main/{name}
                """);
            Assert.Equal(await File.ReadAllBytesAsync(file), await File.ReadAllBytesAsync($"{read}/{name}"));
        }

        Assert.InRange(await GetRelayedBytesAsync(friends, Server) - restored, ModelBytes / 5, long.MaxValue);
    }

    [NamespaceFact]
    public async Task SlowRelay_DoesNotHideAFastOne()
    {
        await using var friends = new FriendsNetwork();
        await StartAsync(friends);
        // Which relay is preferred depends on the nodes' ids.
        await friends.RestoreAsync(Reader);
        var (slow, fast) = await GetRelayedBytesAsync(friends, Server) > ModelBytes / 2
            ? (Server, OtherServer) : (OtherServer, Server);
        await friends[slow].AskAsync("limits", "set", "--up", "300kB");
        var before = await GetRelayedBytesAsync(friends, fast);

        await friends.RestoreAsync(Reader);

        Assert.InRange(await GetRelayedBytesAsync(friends, fast) - before, ModelBytes / 5, long.MaxValue);
    }

    private static async Task<long> GetRelayedBytesAsync(FriendsNetwork friends, int site) =>
        (await friends[site].AskAsync("status")).GetProperty("relay").GetProperty("month_bytes").GetInt64();

    private static async Task StartAsync(FriendsNetwork friends)
    {
        var internet = friends.Internet;
        await friends.StartAsync(
            await internet.AddServerAsync(Server), await internet.AddHomeAsync(Holder, symmetric: true),
            await internet.AddHomeAsync(Reader, symmetric: true), await internet.AddServerAsync(OtherServer));
        foreach (var site in new[] { Holder, Reader }) await friends.WaitUntilBehindNatAsync(site);
        await friends.AddModelAsync(Holder, Mebibytes);
    }
}
