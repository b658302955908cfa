using Microsoft.Playwright;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.Membership;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Sets a node up without a shell.</summary>
public sealed class BrowserSetupTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    [Fact]
    public async Task LinkInTheContainersLog_SetsThePassword_Once()
    {
        using var work = new WorkFolder();
        string[] container = ["env", "WEIGHTSWARM_CONTAINER=1", "WEIGHTSWARM_DASHBOARD_LISTEN=127.0.0.1:0"];
        await using var node = await DaemonProcess.StartAsync(work.At("state"), new() { Wrapper = container });
        await node.WaitForLogAsync("one-time link");
        var link = new Uri(node.Log.Split().Single(word => word.Contains("/?key=", StringComparison.Ordinal)));
        using var stranger = new WebUser(link.GetLeftPart(UriPartial.Authority));
        (string, string)[] form = [("password", "a stranger's choice"), ("repeated", "a stranger's choice")];
        Assert.Equal(503, (await stranger.PostAsync("/?key=guess", form)).Status);
        Assert.Equal(400, (await stranger.PostAsync(link.PathAndQuery, form[0])).Status);

        await using var tab = await fixture.Browser.OpenAsync(new Uri(link, "/"), DisplayProfile.Desktop);
        await tab.NavigateAsync(link.PathAndQuery);
        await tab.CheckLayoutAsync("first-password");
        await tab.Page.GetByLabel("Password").FillAsync(RemoteDashboard.Password);
        await tab.Page.GetByLabel("Repeat it").FillAsync(RemoteDashboard.Password);
        await tab.PressAsync("Set the password");
        await tab.Page.GetByText("Or create your own").ClickAsync();
        await tab.Page.GetByLabel("Network name").FillAsync("home");
        var name = tab.Page.Locator("#create").GetByLabel("This node's name");
        await Assertions.Expect(name).ToHaveValueAsync(NodeName.Suggest(Environment.MachineName));
        await name.FillAsync("attic");
        await tab.Page.GetByLabel("Private").CheckAsync();
        await tab.CheckLayoutAsync("create");
        await tab.PressAsync("Create a network");
        await tab.PressAsync("Invite someone");
        await tab.ExpectAsync("This invite is a secret");
        Assert.Equal("attic", (await node.AskAsync("status")).GetProperty("node_name").GetString());

        Assert.Equal(403, (await stranger.PostAsync(link.PathAndQuery, form)).Status);
        Assert.Equal(200, (await stranger.SignInAsync()).Status);
    }

    [Fact]
    public async Task Founder_FillsTheDonationWithALab_AndAVolunteerJoinsWithTheSitesLink()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        hub.Add(new HubRepository("lab/model", ModelFolder.Create(swarm.At("hub"), seed: 1, shards: 1, 200_000)));
        await using var founder = await fixture.Browser.SignInAsync(
            await swarm[0].AskAsync("open"), DisplayProfile.Desktop);
        await founder.Page.GetByLabel("Lab", new() { Exact = true }).FillAsync("lab");
        await founder.CheckLayoutAsync("lab-offer");
        await founder.PressAsync("Show its models");
        await founder.ExpectAsync("1 model to add");
        await founder.PressAsync("Follow and publish");
        await founder.ExpectAsync("of 95.0 MB used");
        await founder.ExpectAsync("1 preserved");

        await using var site = await MirroredSite.StartAsync();
        var link = await SiteLinkTests.PublishAsync(swarm, site, "--invite");
        await swarm.AddNodesAsync(1);
        await using var volunteer = await fixture.Browser.SignInAsync(
            await swarm[1].AskAsync("open"), DisplayProfile.Desktop);
        await volunteer.Page.GetByLabel("Invite or link").FillAsync(link);
        await volunteer.PressAsync("Join");
        await volunteer.ExpectAsync("lab/model");
    }

    [Fact]
    public async Task Founder_SetsTheRules_ApprovesAndBlocksANode_AndAddsOnlyWebhooks()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 3);
        var opened = await swarm[0].AskAsync("open");
        await using var tab = await fixture.Browser.SignInAsync(opened, DisplayProfile.Desktop);
        await tab.PressAsync("Settings");
        await tab.Page.GetByLabel("Copies of each model").FillAsync("2");
        await tab.PressAsync("Set the target");
        await tab.PressAsync("Continue");
        await tab.PressAsync("Require approval of nodes");
        await tab.PressAsync("Continue");
        await tab.ExpectAsync("The target is 2 copies of each model. Copies count on approved nodes only");

        await tab.Page.GetByLabel("Webhook URL").FillAsync("/bin/true");
        await tab.PressAsync("Add the webhook");
        await tab.ExpectRefusalAsync("is not a webhook");
        await tab.Page.GetByLabel("Webhook URL").FillAsync($"http://127.0.0.1:{swarm[1].HttpPort}/secret-topic");
        await tab.PressAsync("Add the webhook");
        await tab.ExpectAsync("The test message failed");
        await tab.PressAsync("Continue");
        await tab.ExpectAsync("secret-topic");
        await tab.CheckLayoutAsync("settings");
        using var reader = new WebUser($"http://127.0.0.1:{swarm[0].HttpPort}");
        Assert.DoesNotContain("secret-topic", (await reader.GetAsync("/settings")).Body, StringComparison.Ordinal);
        await tab.PressAsync("Remove");
        await Assertions.Expect(tab.Page.GetByText("secret-topic")).ToHaveCountAsync(0);

        await tab.PressAsync("Nodes");
        await tab.ExpectAsync("it is not approved");
        await tab.Page.GetByText("Approve or block").ClickAsync();
        await tab.CheckLayoutAsync("nodes");
        await tab.PressAsync("Approve");
        await tab.ExpectAsync("Revoke approval");
        await tab.Page.GetByText("Approve or block").ClickAsync();
        await tab.PressAsync("Block");
        await tab.PressAsync("Continue");
        await tab.ExpectAsync("it is blocked");
        await tab.PressAsync("Unblock");
        await tab.ExpectAsync("Approve or block");
    }

    [Fact]
    public async Task NodesPage_ShowsWhatAnotherNodeIsCopying()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm[1].AskAsync("limits", "set", "--down", "100kB");
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 1, 20 * ModelFolder.MiB), "org/m");
        using var reader = new WebUser($"http://127.0.0.1:{swarm[0].HttpPort}");

        await swarm.CatchAsync(
            async () => (await reader.GetAsync("/members")).Body
                .Contains("Copying <bdi>org/m", StringComparison.Ordinal),
            "the transfer");
    }
}
