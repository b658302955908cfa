using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Runs daemons built from the released versions in the same network as current ones.</summary>
[Trait("takes", "long")]
public sealed class MixedVersionTests
{
    private const string Version01 = "d34b1fd", Version02 = "7ae0314e", Version03 = "1a2fcbaf", Version04 = "7fb6795e";
    private const string Version05 = "f7dce066";
    private const string Model = "org/model";

    [Fact]
    public async Task CurrentFounder_KeepsAnOldDaemonWorking_PastTheLease()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 3, start: calendar.Start);
        await swarm.AddNodesAsync(1, calendar.Start with { Program = ReleasedProgram.Find(Version01) });
        var (founder, current, old) = (swarm[0], swarm[1], swarm[2]);
        await founder.InviteAsync(old);
        var original = await ReplicateAsync(swarm);
        Assert.Contains("old-version", await swarm.GetProblemsAsync(2));

        await founder.AskAsync("network", "set", "--copies", "2");
        await swarm.UntilAsync(
            async () => await old.ListAsync("target_copies") is [$"{Model} 2"], "the old daemon to follow the rules");
        var addedAt = await old.ListAsync("added_at");
        await calendar.RestartOnAsync(201, founder, current, old);
        // An old daemon shows the date of the newest signature.
        await swarm.UntilAsync(
            async () => !(await old.ListAsync("added_at")).SequenceEqual(addedAt), "the re-signed entry to arrive");
        Assert.Equal(addedAt, await founder.ListAsync("added_at"));

        await founder.StopAsync();
        await calendar.RestartOnAsync(500, current, old);
        await swarm.WaitForCopyCountAsync(current, Model, 2);
        await old.AssertRestoresAsync(Model, original);
        (await ReleasedProgram.RunAsync(Version01, current, "restore", Model, swarm.At("by-old-cli"))).Succeeded();
        ModelFolder.AssertSame(original, swarm.At("by-old-cli"));
    }

    [NamespaceFact]
    public Task OldDaemons_KeepWorking_InANetworkThatRelays() => AssertWorksWithRelaysAsync(Version01);

    [NamespaceFact]
    public Task Version02_KeepsWorking_InANetworkThatRelays() => AssertWorksWithRelaysAsync(Version02);

    [NamespaceFact]
    public Task Version03_KeepsWorking_InANetworkThatRelays() => AssertWorksWithRelaysAsync(Version03);

    [NamespaceFact]
    public Task Version04_KeepsWorking_InANetworkThatRelays() => AssertWorksWithRelaysAsync(Version04);

    [NamespaceFact]
    public Task Version05_KeepsWorking_InANetworkThatRelays() => AssertWorksWithRelaysAsync(Version05);

    private static async Task AssertWorksWithRelaysAsync(string release)
    {
        const int server = 0, owner = 1, donor = 2, oldHome = 3, oldServer = 4;
        await using var friends = new FriendsNetwork();
        var (internet, old) = (friends.Internet, ReleasedProgram.Find(release));
        await friends.StartAsync(
            await internet.AddServerAsync(server), await internet.AddHomeAsync(owner, symmetric: true),
            await internet.AddHomeAsync(donor, symmetric: true),
            await internet.AddHomeAsync(oldHome) with { Program = old },
            await internet.AddServerAsync(oldServer) with { Program = old });
        await friends.AddModelAsync(owner, mebibytes: 4);

        await friends.Swarm.DonateAsync(donor, "100MB");
        await friends.WaitUntilHeldAsync(donor);
        await friends.Swarm.WaitForCopiesAsync(friends[oldHome], Model, 2);
        await friends[server].AskAsync("network", "approve", friends[donor].Id);
        await friends[server].AskAsync("network", "set", "--copies", "4");
        foreach (var site in new[] { oldServer, oldHome })
        {
            await friends.Swarm.DonateAsync(site, "100MB");
            await friends.WaitUntilHeldAsync(site);
        }

        await friends.RestoreAsync(oldHome);
        foreach (var node in friends.Swarm.Nodes)
            Assert.Empty((await node.AskAsync("peers")).GetProperty("bans").EnumerateArray());
    }

    [Fact]
    public async Task OldDaemons_WithExpiredCatalogue_AreNotPenalised_AndRecoverAfterFounderUpgrades()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(
            nodes: 2, copies: 3, start: calendar.Start with { Program = ReleasedProgram.Find(Version01) });
        await swarm.AddNodesAsync(1, calendar.Start);
        var (founder, old, current) = (swarm[0], swarm[1], swarm[2]);
        await founder.InviteAsync(current);
        var original = await ReplicateAsync(swarm);

        await calendar.RestartOnAsync(401, current, founder, old);
        await swarm.WaitForCopyCountAsync(current, Model, 1);
        await current.AssertRestoresAsync(Model, original);
        Assert.NotEqual(0, (await old.RunAsync("show", Model)).ExitCode);

        await founder.StopAsync();
        await founder.RestartAsync(calendar.Start);
        await founder.InviteAsync(current, old);
        await swarm.WaitForCopyCountAsync(old, Model, 2);
        await old.AssertRestoresAsync(Model, original);
        foreach (var node in swarm.Nodes)
        {
            var peers = await node.AskAsync("peers");
            Assert.Empty(peers.GetProperty("bans").EnumerateArray());
            Assert.All(
                peers.GetProperty("peers").EnumerateArray(),
                peer => Assert.True(peer.GetProperty("score").GetInt32() >= 0, peer.ToString()));
        }
    }

    [Theory]
    [InlineData(Version01, 0)]
    [InlineData(Version01, 1)]
    [InlineData(Version02, 0)]
    [InlineData(Version02, 1)]
    [InlineData(Version03, 0)]
    [InlineData(Version03, 1)]
    [InlineData(Version04, 0)]
    [InlineData(Version04, 1)]
    [InlineData(Version05, 0)]
    [InlineData(Version05, 1)]
    public async Task PrivateNetwork_AdmitsBothVersions_WhicheverCreatedIt(string release, int oldNode)
    {
        await using var swarm = new Swarm();
        foreach (var node in new[] { 0, 1, 2 })
            await swarm.AddNodesAsync(1, node == oldNode ? new() { Program = ReleasedProgram.Find(release) } : null);
        await swarm[0].AskAsync(
            "network", "create", "test", "--private", "--copies", "3", "--pace", "drill", "--domains", "node");
        await swarm.JoinAsync(swarm.Nodes.Skip(1));

        var original = await ReplicateAsync(swarm);

        await swarm[1].AssertRestoresAsync(Model, original);
        foreach (var node in swarm.Nodes)
            Assert.Empty((await node.AskAsync("peers")).GetProperty("bans").EnumerateArray());
    }

    [Theory]
    [InlineData(Version01)]
    [InlineData(Version02)]
    [InlineData(Version03)]
    [InlineData(Version04)]
    [InlineData(Version05)]
    public async Task FullNetwork_WithAnOldDaemon_FreesSpaceForANewModel(string release)
    {
        const string Added = "org/added";
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 4, slice: "8MiB");
        await swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find(release) });
        var old = swarm[3];
        await swarm.JoinAsync([old]);
        for (var node = 1; node < 4; node++) await swarm.DonateAsync(node, "7MiB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 4 * ModelFolder.MiB), Model);
        await swarm.WaitForCopyCountAsync(old, Model, 4);

        var original = ModelFolder.Create(swarm.At("added"), seed: 2, shards: 1, 4 * ModelFolder.MiB);
        await swarm.AddAsync(0, original, Added);

        await swarm.WaitForCopyCountAsync(old, Added, 2);
        await swarm.WaitForCopyCountAsync(old, Model, 3);
        foreach (var node in swarm.Nodes)
            Assert.Empty((await node.AskAsync("peers")).GetProperty("bans").EnumerateArray());
        await swarm[0].KillAsync();
        await old.AssertRestoresAsync(Added, original);
    }

    [Theory]
    [InlineData(Version01)]
    [InlineData(Version02)]
    [InlineData(Version03)]
    [InlineData(Version04)]
    [InlineData(Version05)]
    public async Task OldDaemon_CopiesAModelWithAliases_AndForwardsThem(string release)
    {
        const string FormerName = "was/model";
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2);
        await swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find(release) });
        var old = swarm[1];
        await swarm.JoinAsync([old]);
        var original = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository(Model, original));
        hub.Renamed[FormerName] = Model;
        await swarm.DonateAsync(0, "50MB");
        await swarm.DonateAsync(1, "50MB");
        await swarm[0].AskAsync("add", FormerName, "--hub", hub.Url);
        await swarm.WaitForCopyCountAsync(old, Model, 2);
        await swarm[0].KillAsync();

        await swarm.AddNodesAsync(1);
        await old.InviteAsync(swarm[2]);

        await swarm.UntilAsync(
            async () => (await swarm[2].RunAsync("show", $"{FormerName}@main")).ExitCode == 0, "the aliases to arrive");
        await swarm[2].AssertRestoresAsync(FormerName, original);
    }

    [Fact]
    public async Task Version02_FollowsRulesThatItDoesNotKnow_AndProvesItsCopyForARescue()
    {
        const string Added = "org/added";
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 3, slice: "8MiB");
        await swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find(Version02) });
        var (current, old) = (swarm[1], swarm[2]);
        await swarm.JoinAsync([old]);
        for (var node = 1; node < 3; node++) await swarm.DonateAsync(node, "7MiB");
        var first = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 4 * ModelFolder.MiB);
        await swarm.AddAsync(0, first, Model);
        await swarm.WaitForCopyCountAsync(old, Model, 3);

        var second = ModelFolder.Create(swarm.At("added"), seed: 2, shards: 1, 4 * ModelFolder.MiB);
        await swarm.AddAsync(0, second, Added);

        await swarm.WaitUntilHeldAsync(current, Added);
        await swarm.WaitForCopyCountAsync(old, Added, 2);
        await swarm[0].KillAsync();
        await old.AssertRestoresAsync(Added, second);
        (await ReleasedProgram.RunAsync(Version02, current, "restore", Model, swarm.At("by-old-cli"))).Succeeded();
        ModelFolder.AssertSame(first, swarm.At("by-old-cli"));
    }

    private static async Task<string> ReplicateAsync(Swarm swarm)
    {
        var original = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.DonateAsync(2, "50MB");
        await swarm.AddAsync(0, original, Model);
        foreach (var node in swarm.Nodes) await swarm.WaitForCopyCountAsync(node, Model, 3);
        return original;
    }
}
