using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Undoes a wrong network, address or model without a shell.</summary>
public sealed class NetworkPageTests
{
    private const string Skip = "skip this step";

    [Fact]
    public async Task Owner_SwitchesNetworks_CorrectsTheAddress_SkipsTheDonation_AndLeaves()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await swarm.AddNodesAsync(1);
        await swarm[1].AskAsync("network", "create", "trial");
        var withoutAddress = NetworkInvite.Parse(await swarm.InviteAsync(), out _)! with { Addresses = [] };
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[1].State);
        Assert.Equal(403, (await owner.PostAsync("/do/join", ("invite", $"{withoutAddress}"))).Status);

        var page = await owner.OpenAsync("/network");
        page = await page.PressAsync("^Join$", ("invite", $"{withoutAddress}"), ("at", "not an address"));
        Assert.Equal(400, page.Status);
        page = await page.PressAsync("^Join$", ("at", ""));
        Assert.Matches("(?s)Leave the network trial.*keeps the founder", page.Text);
        page = await page.ConfirmAsync();
        Assert.Contains("not connected yet", page.Text, StringComparison.Ordinal);
        await page.PressAsync("Try this address", ("at", $"127.0.0.1:{swarm[0].GossipPort}"));
        await swarm.WaitForPeersAsync(swarm[1], 1);

        page = await (await owner.OpenAsync()).PressAsync(Skip);
        Assert.False(page.HasButton(Skip));

        Assert.Equal(409, (await owner.PostAsync("/do/leave", ("previewed", "another network"))).Status);
        page = await (await owner.OpenAsync("/network")).PressAsync("Leave");
        Assert.Contains("You have left the network test", (await page.ConfirmAsync()).Text, StringComparison.Ordinal);
        Assert.True((await owner.OpenAsync()).HasButton("Create a network"));
    }

    [Fact]
    public async Task Founder_WithdrawsAModelAfterAPreview_ListsItAgain_AndDeclinesInSetup()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 1, ModelFolder.MiB), "org/wrong");
        await swarm.WaitForCopiesAsync(swarm[0], "org/wrong", 1);
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[0].State);

        var page = await (await owner.OpenAsync("/models")).PressAsync("wrong");
        var modelPath = page.Path;
        Assert.True(page.HasButton("Withdraw"));
        Assert.True(page.HasButton("^Download as ZIP"));
        page = await (await page.PressAsync("Remove")).PressAsync("Withdraw");
        Assert.True(await IsListedAsync());
        page = (await page.ConfirmAsync()).Succeeded();
        await swarm.UntilAsync(async () => !await IsListedAsync(), "the withdrawal");
        await page.PressAsync("List it again");
        await swarm.UntilAsync(IsListedAsync, "the model's return");

        Assert.True((await owner.OpenAsync()).HasButton(Skip));
        await swarm[0].AskAsync("setup", "--donate", "none", "--user", "none");
        Assert.False((await owner.OpenAsync()).HasButton(Skip));

        await swarm[0].AskAsync("unshare", "org/wrong", "--now", "--yes");
        await swarm.UntilAsync(
            async () => !(await owner.OpenAsync(modelPath)).Succeeded().HasButton("^Pin$|^Download as ZIP"),
            "the lost model's page to offer neither a pin nor a download");

        async Task<bool> IsListedAsync() =>
            (await owner.OpenAsync()).Text.Contains("1 in the network", StringComparison.Ordinal);
    }
}
