using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>Which path a transfer takes between nodes behind NAT, and what the relay's owner controls.</summary>
public sealed class RelayTests
{
    private const int Server = 0, Holder = 1, Reader = 2;
    private const string NoRelay = "enabled = false";

    [NamespaceFact]
    public async Task Restore_FromSymmetricNat_NeedsOnlyTheDaemonsForwardedPorts()
    {
        await using var friends = new FriendsNetwork();
        var home = await friends.Internet.AddHomeAsync(0);
        await friends.Internet.ForwardAsync(0, 6890, 6890);
        await friends.Internet.ForwardAsync(0, 6891, 6891);
        await friends.StartAsync(
            Configure(friends, home, NoRelay) with
            {
                Options = ["--announce-host", NatInternet.GetPublicAddress(0)],
            },
            await friends.Internet.AddHomeAsync(Holder, symmetric: true));
        await friends.WaitUntilBehindNatAsync(Holder);
        await friends.AddModelAsync(Holder, mebibytes: 2);

        await friends.RestoreAsync(0);
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task RoutersThatKeepPorts_TransferDirectly()
    {
        const int mebibytes = 32;
        // The relay may carry the first pieces, and is slow so that it cannot carry them all.
        await using var friends = await StartAsync(symmetric: false, mebibytes, "rate = \"100 kB/s\"");

        await friends.RestoreAsync(Reader);
        await friends.Swarm.DonateAsync(Reader, "100MB");
        await friends.WaitUntilHeldAsync(Reader);

        Assert.InRange(await friends.GetSentBytesAsync(Server), 0, mebibytes * ModelFolder.MiB / 4);
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task RelayedStream_ChangesNeitherAddressNorReachability()
    {
        await using var friends = await StartAsync(symmetric: true, mebibytes: 2);

        await friends.RestoreAsync(Reader);

        Assert.True((await friends.GetPeerAsync(Reader, Holder)).GetProperty("relayed").GetBoolean());
        foreach (var site in new[] { Holder, Reader })
        {
            var endpoint = (await friends[site].AskAsync("status")).GetProperty("endpoints").EnumerateArray().First();
            Assert.Equal(NatInternet.GetPublicAddress(site), endpoint.GetProperty("ip").GetString());
            Assert.Equal(0, endpoint.GetProperty("gossip_port").GetInt32());
        }
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task SlowCopy_IsListedByJobs_AndStatusNamesTheRelay()
    {
        await using var friends = await StartAsync(symmetric: true, mebibytes: 16, "rate = \"200 kB/s\"");
        await friends.Swarm.DonateAsync(Reader, "100MB");
        await friends.Swarm.UntilAsync(
            async () => $"{await friends[Reader].AskAsync("status")}".Contains(
                "using the relay", StringComparison.Ordinal),
            "status to name the relay");
        var copy = Assert.Single((await friends[Reader].AskAsync("jobs")).GetProperty("copies").EnumerateArray());
        Assert.Equal(FriendsNetwork.Model, copy.GetProperty("name").GetString());
    }

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task RelayTurnedOff_ForwardsNothing()
    {
        const int mebibytes = 8;
        await using var friends = await StartAsync(symmetric: true, mebibytes, NoRelay);

        var result = await friends[Reader].RunAsync("restore", FriendsNetwork.Model, friends.Swarm.At("restored"));

        Assert.NotEqual(0, result.ExitCode);
        Assert.InRange(await friends.GetSentBytesAsync(Server), 0, mebibytes * ModelFolder.MiB / 4);
    }

    [NamespaceFact]
    public async Task Owner_SeesRelayedTraffic_AndTheMonthlyCapStopsIt()
    {
        const int mebibytes = 4;
        await using var friends = await StartAsync(symmetric: true, mebibytes, "rate = \"1 MB/s\"");

        await friends.RestoreAsync(Reader);

        var status = await friends[Server].AskAsync("status");
        var (relay, month) = (status.GetProperty("relay"), status.GetProperty("limits").GetProperty("monthly"));
        var relayed = relay.GetProperty("month_bytes").GetInt64();
        Assert.InRange(relayed, mebibytes * ModelFolder.MiB, (mebibytes + 1) * ModelFolder.MiB);
        var wire = (await friends[Server].AskAsync("status")).GetProperty("traffic").GetProperty("since_start");
        Assert.InRange(
            month.GetProperty("bytes").GetInt64(), 2 * mebibytes * ModelFolder.MiB,
            wire.GetProperty("sent_bytes").GetInt64() + wire.GetProperty("received_bytes").GetInt64());
        Assert.Equal(1_000_000, relay.GetProperty("limit_bytes_per_second").GetInt64());
        Assert.DoesNotContain("holders-unreachable", await friends.Swarm.GetProblemsAsync(Reader));

        await friends[Server].AskAsync("limits", "set", "--monthly", "5MB");

        await friends.Swarm.UntilAsync(
            async () => (await friends.Swarm.GetProblemsAsync(Reader)).Contains("holders-unreachable"),
            "the reader to learn that the relay is gone");
        await friends.Swarm.UntilAsync(
            async () => (await friends[Server].AskAsync("status")).GetProperty("relay").GetProperty("circuits")
                .GetInt32() == 0,
            "the relay to close its circuits");
    }

    [NamespaceFact]
    public async Task DeclinedModel_IsNotRelayed_ButAProposalIs()
    {
        const int mebibytes = 8;
        await using var friends = await StartAsync(symmetric: true, mebibytes);
        var file = (await friends[Holder].AskAsync("show", FriendsNetwork.Model)).GetProperty("files").EnumerateArray()
            .MaxBy(one => one.GetProperty("bytes").GetInt64());
        await friends[Server].AskAsync("unshare", FriendsNetwork.Model, "--yes");
        await friends[Server].AskAsync("decline", "--file-hash", $"{file.GetProperty("sha256")}");

        var result = await friends[Reader].RunAsync("restore", FriendsNetwork.Model, friends.Swarm.At("declined"));

        Assert.NotEqual(0, result.ExitCode);
        Assert.InRange(await friends.GetSentBytesAsync(Server), 0, mebibytes * ModelFolder.MiB / 4);

        await friends[Server].AskAsync("accept", "2");
        // Only the rule of `unshare` is left, which does not stop the relay.
        await friends.RestoreAsync(Reader);

        var folder = ModelFolder.Create(friends.Swarm.At("proposed"), seed: 77, shards: 1, ModelFolder.MiB);
        var added = await friends.Swarm.AddAsync(Reader, folder, "org/proposed");
        var id = $"{added.GetProperty("model").GetProperty("info_hash_v2")}";
        await friends.Swarm.UntilAsync(
            async () => (await friends[Holder].RunAsync("proposals", "show", id)).ExitCode == 0, "the proposal");
        await friends[Holder].AskAsync("restore", id, friends.Swarm.At("review"));
        ModelFolder.AssertSame(folder, friends.Swarm.At("review"));
    }

    private static DaemonStart Configure(FriendsNetwork friends, DaemonStart start, string relaySettings)
    {
        var path = friends.Swarm.At("relay.toml");
        File.WriteAllText(path, $"[relay]\n{relaySettings}\n");
        return start with { Config = path };
    }

    private static async Task<FriendsNetwork> StartAsync(bool symmetric, int mebibytes, string relaySettings = "")
    {
        var friends = new FriendsNetwork();
        try
        {
            await friends.StartAsync(
                Configure(friends, await friends.Internet.AddServerAsync(Server), relaySettings),
                await friends.Internet.AddHomeAsync(Holder, symmetric),
                await friends.Internet.AddHomeAsync(Reader, symmetric));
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
