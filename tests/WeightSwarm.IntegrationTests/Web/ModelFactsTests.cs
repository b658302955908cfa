using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Checks in a real browser that the pages describe a model truly, and offer what it needs.</summary>
public sealed class ModelFactsTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = LabUnderTest.Model;

    [Fact]
    public async Task EditedModel_IsDescribedByItsNewCommit_AndOnceLost_IsDownloadedAgain()
    {
        await using var hub = await HubUnderTest.StartAsync();
        var start = new DaemonStart
        {
            Wrapper = ["env", $"WEIGHTSWARM_DASHBOARD_HUB={hub.Url}"],
            Options = ["--local-origins"],
        };
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: start);
        await swarm.DonateAsync(0, "100MB");
        var lab = new LabUnderTest(swarm, hub);
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        var edited = new HubRepository(Model, lab.Push((LabUnderTest.Template, 20_000)).Folder, Parent: first);
        hub.Add(edited with { Id = first.Id });
        (await lab.AddAsync()).Succeeded();
        await lab.WaitForMainAsync(swarm[0], edited);
        foreach (var command in new[] { "ls", "health" })
        {
            var row = (await swarm[0].RunAsync(command)).Json.GetProperty("models")[0];
            Assert.Equal(edited.Commit, row.GetProperty("revision").GetString());
        }
        await using var tab = await SignInAsync(swarm[0]);

        await tab.PressAsync("Catalogue");
        await tab.ExpectAsync($"70.0 kB · Apache-2.0 · {edited.Commit[..8]}");
        await tab.CheckLayoutAsync("edited-row");
        await tab.PressAsync(Model);
        await tab.ExpectAsync($"Download URL{hub.Url}/{Model}/resolve/{edited.Commit}/");
        await tab.ExpectAsync($"gives you its first commit, {first.Commit[..8]}");
        await tab.CheckLayoutAsync("edited-model");

        await tab.PressAsync("Remove…");
        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.PressAsync("Delete now");
        await tab.ExpectAsync("Deleted ");
        await tab.PressAsync("Catalogue");
        await tab.PressAsync(Model);
        await tab.ExpectAsync($"Download {Model} again");
        await tab.CheckLayoutAsync("lost-model");
        await tab.PressAsync($"Download {Model} again");
        await tab.PressAsync("Add this model");
        await swarm.WaitForCopiesAsync(swarm[0], $"{Model}@{first.Commit}", copies: 1);
        await swarm[0].AssertRestoresAsync($"{Model}@{first.Commit}", first.Folder);
        await lab.WaitForMainAsync(swarm[0], edited);
    }

    [Fact]
    public async Task Preview_CountsTheTickedFiles_ErrorsNameFields_AndAMissingBaseHasAButton()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        ModelFolder.Write(swarm.At("adapter"), "adapter_model.bin", 20_000, seed: 1);
        ModelFolder.Write(swarm.At("adapter"), "notes.txt", 500_000, seed: 2);
        await File.WriteAllTextAsync(
            swarm.At("adapter", "adapter_config.json"), """{"base_model_name_or_path": "org/base"}""");
        await File.WriteAllTextAsync(swarm.At("adapter", "config.json"), """{"architectures": ["LlamaForCausalLM"]}""");
        ModelFolder.Write(swarm.At("base"), "model.bin", 30_000, seed: 3);
        hub.Add(new HubRepository("org/adapter", swarm.At("adapter")));
        hub.Add(new HubRepository("org/base", swarm.At("base")) { Licence = "" });
        await using var tab = await SignInAsync(swarm[0]);

        await HeadlessNodeTests.LookUpAsync(tab, "org/adapter");
        await tab.ExpectAsync("520.1 kB in 4 files");
        await tab.Page.GetByLabel("notes.txt").UncheckAsync();
        await tab.ExpectAsync("20.1 kB in 3 files");
        await Assertions.Expect(tab.Page.GetByText("Contents", new() { Exact = true })).ToBeHiddenAsync();
        await tab.CheckLayoutAsync("unticked");
        await tab.PressAsync("Add this model");
        await tab.PressAsync("Show in the catalogue");
        await tab.PressAsync("org/adapter");
        await tab.ExpectAsync("not in this network's catalogue");
        var architecture = tab.Page.GetByText("Architecture", new() { Exact = true });
        Assert.Equal(1, await architecture.EvaluateAsync<int>(
            "term => { const r = new Range(); r.selectNodeContents(term); return r.getClientRects().length; }"));
        await tab.CheckLayoutAsync("adapter");

        await tab.PressAsync("Add org/base");
        await tab.ExpectRefusalAsync("org/base is not catalogued yet");
        await tab.ExpectAsync("give it with the field “Licence”");
        await tab.CheckLayoutAsync("no-licence");
        await tab.Page.GetByLabel("Licence, if").FillAsync("MIT");
        await tab.PressAsync("Look up");
        await tab.PressAsync("Add this model");
        await swarm.WaitForCopiesAsync(swarm[0], "org/base", copies: 1);
    }

    private async Task<Tab> SignInAsync(DaemonProcess node) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), DisplayProfile.Desktop);
}
