using System.Text.Json;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Runs a network of friends from the founder's dashboard, in a real browser.</summary>
public sealed class FounderPagesTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = "org/model";

    [Fact]
    public async Task ChangesThatLowerCopies_ArePreviewed_AndUneditedFieldsAreNotSaved()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        await swarm[1].AskAsync("labels", "set", "--name", "attic");
        await Task.WhenAll(swarm.DonateAsync(1, "50MB"), swarm.DonateAsync(2, "50MB"));
        await swarm.AddAsync(0, CreateModel(swarm, seed: 1), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 3);
        await using var tab = await SignInAsync(swarm[0]);

        await tab.PressAsync("Settings");
        await tab.PressAsync("Require approval of nodes");
        await tab.ExpectAsync($"{Model}: from 3 copies to 1");
        await tab.CheckLayoutAsync("preview-approval");
        Assert.False((await GetRulesAsync(swarm)).TryGetProperty("approval", out _));

        await tab.PressAsync("Settings");
        await tab.Page.GetByLabel("Copies of each model").FillAsync("65");
        await tab.PressAsync("Set the target");
        await tab.ExpectRefusalAsync("The number of copies must be from 1 to 64, not 65");
        await tab.Page.GetByLabel("Copies of each model").FillAsync("2");
        await tab.PressAsync("Set the target");
        await tab.ExpectAsync($"{Model}: from 3 copies to 2");
        await tab.CheckLayoutAsync("preview-target");

        await tab.PressAsync("Settings");
        await tab.ExpectAsync("The target is 3 copies");
        await swarm[0].AskAsync("network", "set", "--copies", "4");
        await swarm[0].AskAsync("labels", "set", "--name", "cellar");
        await tab.PressAsync("Set the target");
        await tab.ExpectAsync("The target is 4 copies");
        await swarm[0].AskAsync("labels", "set", "--name", "garage");
        await tab.PressAsync("Set the name");
        await Assertions.Expect(tab.Page.GetByLabel("Name that other nodes show")).ToHaveValueAsync("garage");

        await swarm[0].AskAsync("network", "approve", swarm[1].Id, swarm[2].Id);
        await tab.PressAsync("Require approval of nodes");
        await tab.PressAsync("Continue");
        await tab.ExpectAsync("Copies count on approved nodes only");
        await PressInRowAsync(tab, swarm[1], "Approve or block", "Revoke approval");
        await tab.ExpectAsync($"{Model}: from 3 copies to 2");
        await PressInRowAsync(tab, swarm[1], "Approve or block", "Block");
        await tab.ExpectAsync($"{Model}: from 3 copies to 2");
        await tab.CheckLayoutAsync("preview-block");

        // The consent does not cover a worse outcome.
        await swarm[0].AskAsync("network", "unapprove", swarm[2].Id);
        await tab.PressAsync("Block");
        await tab.ExpectRefusalAsync("Nothing was changed");
        await tab.ExpectAsync($"{Model}: from 2 copies to 1");
        await tab.PressAsync("Block");
        await tab.PressAsync("Continue");
        await tab.ExpectAsync("it is blocked");
        var health = await Swarm.GetHealthAsync(swarm[0], Model);
        Assert.Equal(1, health.GetProperty("copies").GetProperty("counted").GetInt32());
    }

    [Fact]
    public async Task Curator_IsAppointedAndRemoved_AndKeepsItsNameAfterLeaving()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm[1].AskAsync("labels", "set", "--name", "attic");
        await using var tab = await SignInAsync(swarm[0]);
        await tab.PressAsync("Nodes");
        await tab.ExpectAsync("attic");

        var row = FindRow(tab, swarm[1]);
        await row.GetByText("Make it a curator").ClickAsync();
        await row.GetByLabel("Only names that start with").FillAsync("org/");
        await row.GetByLabel("Budget").FillAsync("2TB");
        await row.GetByLabel("Term in days").FillAsync("a year");
        await tab.PressAsync("Appoint");
        await tab.ExpectRefusalAsync("Term in days: 'a year' is not a whole number");
        await tab.CheckLayoutAsync("appoint-curator");
        await row.GetByLabel("Term in days").FillAsync("365");
        await tab.PressAsync("Appoint");
        await tab.ExpectAsync("Curator of org/*: 0 models, 0 B of 2 TB");
        await Assertions.Expect(row.Locator("form button")).ToHaveTextAsync(["Remove as curator"]);
        await row.GetByText("Remove or block").ClickAsync();
        await tab.CheckLayoutAsync("curator");

        await using var curator = await SignInAsync(swarm[1]);
        await curator.PressAsync("Nodes");
        await curator.ExpectAsync("Curator of org/*");
        await Assertions.Expect(FindRow(curator, swarm[0])).ToContainTextAsync("founder");
        await Assertions.Expect(FindRow(curator, swarm[0]).Locator("button")).ToHaveTextAsync(["Block on this node"]);

        await swarm[1].AskAsync("network", "leave", "--yes");
        await Assertions.Expect(row).ToContainTextAsync("has left");
        await Assertions.Expect(row).ToContainTextAsync("attic");
        await tab.CheckLayoutAsync("node-left");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("history")).GetProperty("events").EnumerateArray().Any(
                item => $"{item.GetProperty("node_name")}: {item.GetProperty("text")}" == "attic: left the network"),
            "the departure in the history");
        var left = (await swarm[0].AskAsync("network", "members")).GetProperty("members").EnumerateArray()
            .Single(member => !member.GetProperty("self").GetBoolean());
        Assert.Equal("attic", left.GetProperty("node_name").GetString());
        Assert.True(left.GetProperty("left").GetBoolean());

        await PressInRowAsync(tab, swarm[1], "Remove or block", "Remove as curator");
        await tab.ExpectAsync("Removed");
        await tab.PressAsync("Continue");
        await Assertions.Expect(tab.Page.GetByText("Curator of")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task RefusedProposal_IsShownAsRefused_WithTheReason()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        await swarm.AddAsync(1, CreateModel(swarm, seed: 1), Model);
        await swarm.UntilAsync(
            async () => (await HeadlessNodeTests.ListAsync(swarm[0], "proposals", "proposals")).Count == 1,
            "the proposal");
        await swarm[0].AskAsync("proposals", "refuse", Model, "--reason", "<b>no</b> licence");
        await using var tab = await SignInAsync(swarm[1]);

        const string Refusal = "refused: <b>no</b> licence";
        await tab.ExpectAsync(Refusal);
        await tab.CheckLayoutAsync("refused-overview");
        await tab.PressAsync("Catalogue");
        await tab.ExpectAsync(Refusal);
        await tab.CheckLayoutAsync("refused-catalogue");
        var model = Assert.Single(await HeadlessNodeTests.ListAsync(swarm[1], "ls", "models"));
        await tab.Page.GotoAsync(tab.Page.Url + $"/{model.GetProperty("info_hash_v2")}");
        await tab.ExpectRefusalAsync(Refusal);
        foreach (var command in new string[][] { ["status"], ["ls"], ["show", Model] })
        {
            var output = (await CommandLineUnderTest.RunAsync(["--state", swarm[1].State, .. command])).Output;
            Assert.Contains(Refusal, output, StringComparison.Ordinal);
            Assert.DoesNotContain("proposed", output, StringComparison.Ordinal);
        }

        await swarm[1].AskAsync("network", "offer", Model);
        await tab.PressAsync("Catalogue");
        await tab.ExpectAsync("proposed: shared");
    }

    [Fact]
    public async Task LabLink_LeadsToTheFollowPage_WhereARuleSavesOnlyItsEditedFields()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        hub.Add(new HubRepository("org/model-GGUF", CreateModel(swarm, seed: 1)));
        await using var tab = await SignInAsync(swarm[0]);

        await HeadlessNodeTests.LookUpAsync(tab, "https://huggingface.co/org");
        await Assertions.Expect(tab.Page.GetByLabel("Organisation")).ToHaveValueAsync("org");
        await tab.CheckLayoutAsync("follow-link");
        await tab.Page.GetByLabel("Budget").FillAsync("50 MB");
        await tab.Page.GetByLabel("Copies").FillAsync("2");
        await tab.Page.GetByLabel("Names to exclude").FillAsync("a b");
        await tab.PressAsync("Preview");
        await tab.ExpectRefusalAsync("The exclusion 'a b' cannot match");
        await tab.Page.GetByLabel("Names to exclude").FillAsync("*-GGUF");
        await tab.PressAsync("Preview");
        await tab.PressAsync("Follow and publish");
        await tab.ExpectAsync("excluding *-GGUF");

        var form = tab.Page.Locator("form[action$='/change-rule']");
        await tab.Page.GetByText("Edit", new() { Exact = true }).ClickAsync();
        await form.GetByLabel("Stop excluding *-GGUF").CheckAsync();
        await form.GetByLabel("Copies").FillAsync("");
        await form.GetByLabel("Largest model").FillAsync("huge");
        await tab.PressAsync("Preview the change");
        await tab.ExpectRefusalAsync("Largest model: 'huge' is not a size");
        await tab.CheckLayoutAsync("follow-edit");
        await form.GetByLabel("Largest model").FillAsync("10 MB");
        await swarm[0].AskAsync("follow", "org", "--budget", "70MB", "--exclude", "*-AWQ", "--yes");
        await tab.PressAsync("Preview the change");
        await tab.ExpectAsync("1 model to add");
        await tab.PressAsync("Save the rule and publish");
        await tab.ExpectAsync("of 70.0 MB used; up to 10 MB each; licences: default; excluding *-AWQ");
        await tab.ExpectAsync("1 preserved");
    }

    private static string CreateModel(Swarm swarm, int seed) =>
        ModelFolder.Create(swarm.At($"model{seed}"), seed, shards: 1, ModelFolder.MiB);

    private static async Task<JsonElement> GetRulesAsync(Swarm swarm) =>
        (await swarm[0].AskAsync("status")).GetProperty("network");

    private static ILocator FindRow(Tab tab, DaemonProcess node) => tab.Page.Locator($"li[data-key='{node.Id}']");

    private static async Task PressInRowAsync(Tab tab, DaemonProcess node, string section, string button)
    {
        await tab.PressAsync("Nodes");
        await FindRow(tab, node).GetByText(section).ClickAsync();
        await FindRow(tab, node).GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
    }

    private async Task<Tab> SignInAsync(DaemonProcess node) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), DisplayProfile.Desktop);
}
