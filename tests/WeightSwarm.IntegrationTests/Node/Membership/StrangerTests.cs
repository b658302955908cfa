using System.Security.Cryptography;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Networks with members that the founder does not know.</summary>
public sealed class StrangerTests
{
    private const string Model = NatSites.Model;

    [NamespaceFact]
    public async Task TenIdentitiesAtOneAddress_MakeNothingSafe_AndAreReplacedAfterABlock()
    {
        await using var sites = new NatSites();
        List<DaemonProcess> honest = [], strangers = [];
        for (var site = 0; site < 5; site++)
            honest.Add(await sites.StartAsync(
                site < 2 ? await sites.Internet.AddServerAsync(site) : await sites.Internet.AddHomeAsync(site)));
        var machine = await sites.Internet.AddServerAsync(9);
        for (var at = 0; at < 10; at++)
            strangers.Add(await sites.StartAsync(
                machine with { GossipPort = 7000 + at, TorrentPort = 7100 + at, HttpPort = 0 },
                "--announce-host", $"45.7{at}.1.2"));
        var (founder, volunteer) = (honest[0], honest[2]);
        var invite = await NatSites.CreateNetworkAsync(founder, copies: 4);
        var original = await sites.AddModelAsync(founder);

        // The strangers come first, so that probation does not protect the volunteer. Each really holds the model.
        await Task.WhenAll(strangers.Select(node => NatSites.JoinAsync(node, invite)));
        foreach (var node in strangers)
        {
            await sites.UntilAsync(async () => (await node.RunAsync("show", Model)).ExitCode == 0, "the catalogue");
            await node.AskAsync("add", original, "--name", Model);
        }
        await Task.WhenAll(honest.Skip(1).Select(node => NatSites.JoinAsync(node, invite)));
        await sites.DonateAsync(volunteer);
        foreach (var node in honest)
            await sites.UntilAsync(
                async () => await CountAsync(node, atMost: 3) == 3
                    && (await node.AskAsync("show", Model)).GetProperty("holders").GetArrayLength() == 12,
                "twelve holders that count as three");

        // Without the founder's copy, the handover must not take the strangers for two locations.
        await founder.AskAsync("drain");
        await sites.UntilAsync(
            async () => (await Swarm.GetHealthAsync(volunteer, Model)).GetProperty("copies")
                .TryGetProperty("leaving", out _),
            "the volunteer to know that the founder is draining");
        await volunteer.RunAsync("drain");
        await sites.UntilAsync(
            async () => (await volunteer.AskAsync("plan")).ToString().Contains("1 of 2 seen", StringComparison.Ordinal),
            "the release to wait for a second location");

        await founder.AskAsync(["network", "block", .. strangers.Select(node => node.Id)]);
        foreach (var node in honest)
            await sites.UntilAsync(async () => await CountAsync(node, atMost: 3) == 2, "two copies after the block");
        await founder.AskAsync("drain", "cancel");
        Assert.Equal(1, await Swarm.CountSlicesAsync(volunteer));

        foreach (var node in honest.Except([founder, volunteer])) await sites.DonateAsync(node);
        // On a slow machine, the other honest members are on probation for 210 s.
        var plan = "";
        await Eventually.True(
            async () =>
            {
                plan = (await volunteer.AskAsync("plan")).ToString();
                return await Swarm.CountSlicesAsync(volunteer) == 0;
            },
            TimeSpan.FromMinutes(5), () => $"the drain has not finished: {plan}");
        foreach (var node in honest)
            await sites.UntilAsync(
                async () => await CountAsync(node) == 4 && (await node.RunAsync("health")).ExitCode == 0,
                "a safe model");
        foreach (var node in strangers.Concat(honest).Except([volunteer]))
            Assert.Equal(1, await Swarm.CountSlicesAsync(node));
    }

    [Fact]
    public async Task BlocksAndApprovals_DeleteNothing_AndSurviveARestartAndASuccessorNetwork()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3, slice: "16MiB");
        var (founder, curator, stranger) = (swarm[0], swarm[1], swarm[2]);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.DonateAsync(2, "50MB");
        await WaitAsync(curator, 2);

        Assert.Equal(5, (await curator.RunAsync("network", "block", stranger.Id)).ExitCode);
        Assert.Equal(5, (await stranger.RunAsync("network", "approve", stranger.Id)).ExitCode);
        Assert.Equal(2, (await founder.RunAsync("network", "block", founder.Id)).ExitCode);
        Assert.Equal(3, (await curator.RunAsync("peers", "block", stranger.Id, "nosuchnode")).ExitCode);
        Assert.Equal("counted", await GetStandingAsync(curator));

        // The remedy also works for a node that has not joined.
        var absent = new NodeId(new Hash256(SHA256.HashData("absent"u8))).ToString();
        var refusal = await curator.RunAsync("network", "block", absent);
        var remedy = refusal.ErrorMessage.Split('`')[1];
        Assert.Contains(absent, (await curator.AskAsync(remedy.Split(' ')[1..])).ToString(), StringComparison.Ordinal);

        await curator.AskAsync("peers", "block", stranger.Id[..10]);
        await curator.KillAsync();
        await curator.RestartAsync();
        Assert.Equal(("blocked-here", "counted"), (await GetStandingAsync(curator), await GetStandingAsync(founder)));
        await curator.AskAsync("peers", "unblock", stranger.Id[..10]);

        await founder.AskAsync("network", "set", "--approval", "on");
        Assert.Equal(1, await CountAsync(founder));
        await founder.AskAsync("network", "curator", "add", curator.Id);
        Assert.Equal(5, (await founder.RunAsync("network", "block", curator.Id)).ExitCode);
        await curator.WaitUntilCuratorAsync();
        await curator.AskAsync("network", "approve", stranger.Id);
        await WaitAsync(founder, 2);
        await founder.AskAsync("network", "curator", "remove", curator.Id);
        Assert.Equal("counted", await GetStandingAsync(founder));

        await founder.AskAsync("network", "approve", curator.Id);
        await founder.AskAsync("network", "block", stranger.Id);
        await swarm.UntilAsync(async () => await GetStandingAsync(curator) == "blocked", "the block");
        await founder.AskAsync("network", "create", "next", "--from-current", "--yes");
        Assert.Equal("blocked", await GetStandingAsync(founder));

        // The blocked member now has the last copy.
        await swarm.DonateAsync(1, "50MB");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(curator) == 1, "a new copy", Model);
        Assert.Equal(1, await Swarm.CountSlicesAsync(stranger));

        Task WaitAsync(DaemonProcess node, int copies) =>
            swarm.UntilAsync(async () => await CountAsync(node) == copies, $"{copies} copies", Model);

        async Task<string?> GetStandingAsync(DaemonProcess node) =>
            (await node.AskAsync("network", "members")).GetProperty("members").EnumerateArray()
            .Single(member => member.GetProperty("node_id").GetString() == stranger.Id)
            .GetProperty("standing").GetString();
    }

    /// <summary>Returns the copies that a node counts; -1 until it knows the model.</summary>
    private static async Task<int> CountAsync(DaemonProcess node, int atMost = int.MaxValue)
    {
        var health = await node.RunAsync("health", Model);
        if (health.ExitCode is not (0 or 10) || health.Json.GetProperty("models").GetArrayLength() == 0) return -1;
        var counted = health.Json.GetProperty("models")[0].GetProperty("copies").GetProperty("counted").GetInt32();
        Assert.True(counted <= atMost, health.ToString());
        return counted;
    }
}
