using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary><c>setup</c> against real daemons. tests/packaging/readme answers its questions under systemd.</summary>
public sealed class SetupTests
{
    [Fact]
    [Trait("takes", "short")]
    public async Task Setup_CreatesAndJoins_AndCanBeRepeated()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        string[] create =
            ["setup", "--create", "home", "--donate", "50MB", "--folder", swarm.At("a"), "--single-copy", "yes"];
        var created = await swarm[0].AskAsync(create);
        Assert.True(created.GetProperty("single_copy").GetBoolean());
        Assert.Equal("loopback", created.GetProperty("reachability").GetString());

        string[] join = ["setup", "--invite", await swarm.InviteAsync(), "--donate", "60MB"];
        Assert.Equal("home", (await swarm[1].AskAsync(join)).GetProperty("network").GetProperty("name").GetString());
        await swarm.WaitForPeersAsync(swarm[0], 1);

        foreach (var (node, command, bytes) in new[] { (0, create, 50e6), (0, ["setup"], 50e6), (1, join, 60e6) })
        {
            var again = await swarm[node].AskAsync(command);
            Assert.Equal(
                created.GetProperty("network").GetProperty("network_id").GetString(),
                again.GetProperty("network").GetProperty("network_id").GetString());
            var donation = Assert.Single(again.GetProperty("donations").EnumerateArray());
            Assert.Equal(bytes, donation.GetProperty("quota_bytes").GetDouble());
        }
    }

    [Fact]
    public async Task Setup_WithoutAnInvite_FillsTheDonationWithALabsModels_AfterAPreview()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(1);
        await using var hub = await HubUnderTest.StartAsync(
            new HubRepository("lab/small", ModelFolder.Create(swarm.At("small"), seed: 1, shards: 1, 200_000)),
            new HubRepository("lab/large", ModelFolder.Create(swarm.At("large"), seed: 2, shards: 1, 12_000_000)));
        string[] setup = ["--state", swarm[0].State, "setup", "--name", "attic", "--folder", swarm.At("donation")];

        // The first preview is declined.
        var result = (await CommandLineUnderTest.RunAsync(
            setup, name => name == "HF_ENDPOINT" ? hub.Url : null, answers: "\n\n10MB\nlab\nn\nlab\ny\n")).Succeeded();

        Assert.Matches(@"(?s)1 model to add.*nothing was published.*1 model to add", result.Error);
        Assert.Contains("This node now downloads models of lab", result.Output, StringComparison.Ordinal);
        await swarm.UntilAsync(
            async () => await swarm[0].ListAsync("state") is ["lab/small active"], "the model that fits");
        await swarm.WaitForProblemAsync(swarm[0], "follow-limited", "note");
    }

    [Fact]
    public async Task Setup_ThatReachesNobody_ConnectsWithThePrintedOption()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.AddNodesAsync(1);
        var invite = NetworkInvite.Parse(await swarm.InviteAsync(), out _)! with { Addresses = [] };
        var advice = (await swarm[1].AskAsync("setup", "--invite", $"{invite}", "--donate", "none"))
            .GetProperty("advice")[1].GetString()!;

        var option = advice.Split('`')[1].Replace(
            "THEIR-PUBLIC-ADDRESS:6890", $"127.0.0.1:{swarm[0].GossipPort}", StringComparison.Ordinal);
        await swarm[1].AskAsync(["setup", "--donate", "none", .. option.Split(' ')]);

        await swarm.WaitForPeersAsync(swarm[1], 1);
    }

    [Fact]
    public async Task Setup_InAPublicNetwork_RejectsAnotherNetworkAndThePrivateOption()
    {
        await using var swarm = new Swarm();
        await swarm.AddNodesAsync(2);
        foreach (var node in swarm.Nodes) await node.AskAsync("setup", "--create", "home", "--donate", "none");

        string[][] others = [["--invite", await swarm.InviteAsync()], ["--create", "other"], ["--private"]];
        foreach (var options in others)
            (await swarm[1].RunAsync(["setup", "--yes", .. options])).Failed(5, "has-network", "public network 'home'");

        Assert.Empty((await swarm[1].AskAsync("donations")).GetProperty("donations").EnumerateArray());
    }
}
