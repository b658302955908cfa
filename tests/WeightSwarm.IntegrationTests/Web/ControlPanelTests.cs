using Microsoft.Playwright;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Selects models and files, and decides on proposals, in a real browser.</summary>
public sealed class ControlPanelTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = "org/model";

    private static readonly DisplayProfile _noScripts = DisplayProfile.Desktop with { RunsScripts = false };

    [Fact]
    public async Task SeveralModels_ArePinnedAndRemoved_AndEachLastCopyNeedsItsOwnConsent()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        for (var seed = 1; seed <= 3; seed++)
        {
            hub.Add(new HubRepository($"org/m{seed}", CreateFolder(swarm, seed)));
            await swarm[0].AskAsync("add", $"org/m{seed}", "--hub", hub.Url);
        }
        await using var plain = await SignInAsync(swarm[0], _noScripts);
        await plain.Page.GetByLabel("Select org/m1").CheckAsync();
        await plain.Page.GetByLabel("Select org/m2").CheckAsync();
        await plain.PressAsync("Pin");
        await Assertions.Expect(plain.Page.Locator(".model", new() { HasText = "pinned" })).ToHaveCountAsync(2);

        await using var tab = await SignInAsync(swarm[0]);
        await tab.PressAsync("Catalogue");
        await tab.PressAsync("Pinned (2)");
        await tab.ExpectAsync("1–2 of 2");
        await SelectAllAsync(tab);
        await swarm[0].AskAsync("unpin", "org/m1");
        await tab.ExpectAsync("No longer on this page");
        await tab.ExpectAsync("2 selected");
        await tab.CheckLayoutAsync("selected");
        await tab.PressAsync("Unpin");
        await tab.ExpectAsync("No model matches");

        await tab.PressAsync("Overview");
        await SelectAllAsync(tab);
        await tab.Page.GetByLabel("Select org/m3").UncheckAsync();
        await tab.PressAsync("Remove…");
        await tab.Page.GetByLabel("I accept that org/m1").CheckAsync();
        await tab.CheckLayoutAsync("remove-several");
        // Simulate a page loaded while the second model still had another copy.
        await tab.Page.GetByLabel("I accept that org/m2").EvaluateAsync("box => box.remove()");
        await tab.PressAsync("Delete now");
        await tab.ExpectRefusalAsync("Nothing was deleted of org/m2");
        Assert.Equal(["org/m1", "org/m2", "org/m3"], await ListHeldAsync());

        await tab.Page.GetByLabel("I accept that org/m1").CheckAsync();
        await tab.Page.GetByLabel("I accept that org/m2").CheckAsync();
        await tab.PressAsync("Delete now");
        await swarm.UntilAsync(async () => await ListHeldAsync() is ["org/m3"], "two models to be deleted");
        await tab.PressAsync("Back to the catalogue");
        await SelectAllAsync(tab);
        await tab.PressAsync("Pin");
        await tab.ExpectRefusalAsync("Done for 1 of 3 models; cannot pin org/m1");

        async Task<List<string>> ListHeldAsync() =>
        [
            .. (await HeadlessNodeTests.ListAsync(swarm[0], "ls", "models"))
                .Where(one => one.GetProperty("slices_held").GetInt32() > 0)
                .Select(one => $"{one.GetProperty("name")}"),
        ];
    }

    [Fact, Trait("takes", "long")]
    public async Task Files_AreSelectedExactly_EvenIfTheWholeRepositoryDoesNotFit()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        await swarm.DonateAsync(0, "5MB");
        var folder = CreateFolder(swarm, seed: 1);
        string[] unwanted = ["a, b&ü<i>.txt", "sub/notes.txt", "large.dat"];
        foreach (var path in unwanted.Concat(["a, *.txt", "notes.txt"]))
            ModelFolder.Write(folder, path, path == "large.dat" ? 6_000_000 : 100, seed: path.Length);
        hub.Add(new HubRepository(Model, folder));
        await using var tab = await SignInAsync(swarm[0]);

        await HeadlessNodeTests.LookUpAsync(tab, Model);
        await tab.ExpectRefusalAsync("Check these files");
        await SelectAllAsync(tab);
        await tab.Page.GetByLabel("large.dat").UncheckAsync();
        await tab.CheckLayoutAsync("files-too-large");
        await tab.PressAsync("Check these files");
        await tab.ExpectAsync("Add this model");
        foreach (var path in unwanted) await tab.Page.GetByLabel(path).UncheckAsync();
        await tab.CheckLayoutAsync("files");
        await tab.PressAsync("Add this model");
        await tab.ExpectAsync("Show in the catalogue");

        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        foreach (var path in unwanted) File.Delete(Path.Combine(folder, path));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact, Trait("takes", "long")]
    public async Task AllFiles_GiveTheIdOfAPlainAdd_AndAMissingShardIsShownFirst()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await HeadlessNodeTests.StartAsync(hub);
        await using var other = await HeadlessNodeTests.StartAsync(hub);
        hub.Add(new HubRepository(Model, CreateFolder(swarm, seed: 1)));
        await using var tab = await SignInAsync(swarm[0], _noScripts);

        await HeadlessNodeTests.LookUpAsync(tab, Model);
        await tab.Page.GetByLabel("model-00002").UncheckAsync();
        await tab.PressAsync("Add this model");
        await tab.ExpectAsync("Nothing was added yet");
        await tab.Page.GetByLabel("model-00002").CheckAsync();
        await tab.PressAsync("Add this model");

        var added = await other[0].AskAsync("add", Model, "--hub", hub.Url);
        var id = $"{added.GetProperty("model").GetProperty("info_hash_v2")}";
        await swarm.UntilAsync(async () => (await swarm[0].RunAsync("show", id)).ExitCode == 0, "the same id");
    }

    [Fact]
    public async Task Proposals_AreDecidedByCurators_AndAcceptedOnlyAsReviewed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = CreateFolder(swarm, seed: 1);
        ModelFolder.Write(folder, "modeling.py", 100, seed: 1);
        await swarm.AddAsync(1, folder, Model, "--copies", "5");
        await using var tab = await SignInAsync(swarm[0]);
        await using var member = await SignInAsync(swarm[1]);
        await member.PressAsync("Proposals");
        await member.PressAsync("Review");
        await member.ExpectAsync("Only the founder");

        await tab.PressAsync("Proposals");
        await tab.PressAsync("Review");
        foreach (var fact in new[] { "modeling.py", "contains code", "asks for 5 copies", "no proof of origin" })
            await tab.ExpectAsync(fact);
        await tab.CheckLayoutAsync("review");
        // Simulate a page that shows an earlier version of the proposal.
        await tab.Page.Locator("[name=digest]").EvaluateAsync("field => field.value = 'earlier'");
        await tab.PressAsync("Accept");
        await tab.ExpectRefusalAsync("is not the one that you last saw");
        Assert.Empty(await HeadlessNodeTests.ListAsync(swarm[0], "ls", "models"));
        await tab.CheckLayoutAsync("proposals");

        await tab.PressAsync("Review");
        await tab.Page.GetByLabel("Copies to keep").FillAsync("3");
        await tab.PressAsync("Accept");
        await tab.ExpectAsync("Pin it");
        var accepted = Assert.Single(await HeadlessNodeTests.ListAsync(swarm[0], "ls", "models"));
        Assert.Equal(3, accepted.GetProperty("target_copies").GetInt32());

        await swarm.AddAsync(1, CreateFolder(swarm, seed: 2), "org/unwanted");
        await tab.PressAsync("Proposals");
        await tab.Page.GetByText("Refuse without a review").ClickAsync();
        await tab.Page.GetByLabel("Reason").FillAsync(DashboardFixture.Hostile);
        await tab.PressAsync("Refuse");
        await member.PressAsync("Proposals");
        await member.ExpectAsync($"Refused: {DashboardFixture.Hostile}");
    }

    private static string CreateFolder(Swarm swarm, int seed) =>
        ModelFolder.Create(swarm.At($"model{seed}"), seed, shards: 2, 50_000);

    private static Task SelectAllAsync(Tab tab) => tab.Page.Locator(".pick-all").CheckAsync();

    private async Task<Tab> SignInAsync(DaemonProcess node, DisplayProfile? display = null) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), display ?? DisplayProfile.Desktop);
}
