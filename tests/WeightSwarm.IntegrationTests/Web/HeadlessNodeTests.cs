using System.IO.Compression;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Runs a node from the dashboard, in a real browser.</summary>
public sealed partial class HeadlessNodeTests(BrowserFixture fixture) : IClassFixture<BrowserFixture>
{
    private const string Model = "org/Model-1", NameField = "Name on Hugging Face";

    [Fact, Trait("takes", "long")]
    public async Task Add_ShowsSizeAndLicenceFirst_ThenProgress_AndCanBeCancelled()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await StartAsync(hub);
        var repository = Publish(hub, swarm, seed: 1);
        var release = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request.Path == "model-00002-of-00002.bin", release.Task);
        await swarm[0].AskAsync("limits", "set", "--down", "50kB");
        await using var tab = await SignInAsync(swarm[0]);

        await LookUpAsync(tab, Model);
        await tab.ExpectAsync("Apache-2.0");
        await tab.ExpectAsync("4.2 MB in");
        await tab.ExpectAsync("anyone on the internet can fetch");
        await tab.CheckLayoutAsync("preview");
        Assert.Empty(await ListAsync(swarm[0], "jobs", "jobs"));

        await tab.PressAsync("Add this model");
        await Assertions.Expect(tab.Page.Locator(".job")).ToContainTextAsync(TimeLeftRegex());
        await tab.CheckLayoutAsync("downloading");
        await tab.Page.GetByText("Cancel", new() { Exact = true }).ClickAsync();
        await tab.PressAsync("Cancel the download");
        await Assertions.Expect(tab.Page.Locator(".job")).ToHaveCountAsync(0);
        Assert.Empty(await ListAsync(swarm[0], "jobs", "jobs"));
        Assert.Empty(await ListAsync(swarm[0], "ls", "models"));

        release.SetResult();
        await swarm[0].AskAsync("limits", "clear");
        await LookUpAsync(tab, $"https://huggingface.co/{Model}");
        await tab.PressAsync("Add this model");
        await tab.PressAsync("Show in the catalogue");
        await tab.ExpectAsync("1–1 of 1");
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(repository.Folder, swarm.At("restored"));
    }

    [Fact]
    public async Task Add_IncludesOnlyTheTickedDependencies()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await StartAsync(hub);
        ModelFolder.Write(swarm.At("model"), "model.bin", 20_000, seed: 1);
        ModelFolder.Write(swarm.At("tower"), "model.bin", 20_000, seed: 2);
        ModelFolder.Write(swarm.At("code"), "modeling.py", 100, seed: 3);
        await File.WriteAllTextAsync(swarm.At("model", "config.json"), """
            {"auto_map": {"AutoModel": "org/code--modeling.Encoder"}, "vision_tower": "org/tower"}
            """);
        foreach (var name in new[] { "model", "tower", "code" })
            hub.Add(new HubRepository($"org/{name}", swarm.At(name)));
        await using var tab = await SignInAsync(swarm[0]);

        await LookUpAsync(tab, "org/model");
        await tab.Page.GetByLabel("Also add org/tower").UncheckAsync();
        await tab.PressAsync("Add this model");

        await swarm.UntilAsync(async () => (await ListAsync(swarm[0], "ls", "models")).Count >= 2, "both models");
        await swarm[0].AskAsync("show", "org/code");
        Assert.DoesNotContain(
            await ListAsync(swarm[0], "jobs", "jobs"), job => job.GetProperty("model").GetString() == "org/tower");
    }

    [Fact]
    public async Task Add_RefusesOtherServers_AndAModelThatChangedAfterThePreview()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var other = await HubUnderTest.StartAsync();
        await using var swarm = await StartAsync(hub);
        other.Add(Publish(hub, swarm, seed: 1));
        await using var tab = await SignInAsync(swarm[0]);

        await LookUpAsync(tab, $"{other.Url}/{Model}");
        await tab.ExpectRefusalAsync("is not a model on 127.0.0.1");
        await Assertions.Expect(tab.Page.GetByLabel(NameField)).ToHaveValueAsync($"{other.Url}/{Model}");
        Assert.Empty(other.Log);

        await LookUpAsync(tab, Model);
        await tab.ExpectAsync("Apache-2.0");
        hub.Add(Publish(hub, swarm, seed: 2) with { Licence = "mit" });
        await tab.PressAsync("Add this model");
        await tab.ExpectRefusalAsync("has changed since you looked it up");
        await tab.ExpectAsync("MIT");
        Assert.Empty(await ListAsync(swarm[0], "jobs", "jobs"));
    }

    [Fact]
    public async Task Follow_PreviewsARule_ThenAddsAndRemovesIt()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await StartAsync(hub);
        Publish(hub, swarm, seed: 1);
        await using var tab = await SignInAsync(swarm[0]);

        await tab.PressAsync("Follow a lab");
        await tab.Page.GetByLabel("Organisation").FillAsync("org");
        await tab.Page.GetByLabel("Budget").FillAsync("lots");
        await tab.PressAsync("Preview");
        await tab.ExpectRefusalAsync("is not a size");
        await tab.Page.GetByLabel("Budget").FillAsync("50 MB");
        await tab.PressAsync("Preview");
        await tab.ExpectAsync("1 model to add, 4.2 MB");
        Assert.Empty(await ListAsync(swarm[0], "follow", "rules"));

        await tab.PressAsync("Follow and publish");
        await tab.ExpectAsync("1 preserved, 0 queued");
        await tab.ExpectAsync("4.2 MB of 50.0 MB used");
        await tab.CheckLayoutAsync("follow");
        await tab.Page.GetByText("Unfollow", new() { Exact = true }).ClickAsync();
        await tab.PressAsync("Stop following");
        await Assertions.Expect(tab.Page.GetByText("1 preserved")).ToHaveCountAsync(0);
        Assert.Single(await ListAsync(swarm[0], "ls", "models"));
    }

    [Fact]
    public async Task Remove_KeepsTheLastCopy_UntilItsLossIsAccepted()
    {
        await using var hub = await HubUnderTest.StartAsync();
        await using var swarm = await StartAsync(hub);
        Publish(hub, swarm, seed: 1);
        await swarm[0].AskAsync("add", Model, "--hub", hub.Url);
        var slices = await Swarm.CountSlicesAsync(swarm[0]);
        await using var tab = await SignInAsync(swarm[0]);

        await tab.PressAsync(Model);
        await tab.ExpectAsync("Pin it");
        await tab.PressAsync("Pin");
        await tab.ExpectAsync("Pinned:");
        Assert.True((await ListAsync(swarm[0], "ls", "models")).Single().GetProperty("pinned").GetBoolean());
        await tab.CheckLayoutAsync("model");
        await tab.PressAsync("Unpin");
        await tab.ExpectAsync("Pin it");

        await tab.PressAsync("Remove…");
        await tab.ExpectAsync("No other node has an online copy");
        await tab.CheckLayoutAsync("remove");
        await tab.PressAsync("Remove");
        await tab.ExpectAsync("cannot finish handing over");
        await tab.PressAsync("Allow it again");
        await tab.ExpectAsync("Pin it");
        Assert.Empty(await ListAsync(swarm[0], "declined", "rules"));

        // Simulate a page loaded while other copies still existed, which has no check box.
        await tab.PressAsync("Remove…");
        await tab.Page.GetByRole(AriaRole.Checkbox).EvaluateAsync("box => box.remove()");
        await tab.PressAsync("Delete now");
        await tab.ExpectRefusalAsync("Nothing was deleted");
        Assert.Equal(slices, await Swarm.CountSlicesAsync(swarm[0]));

        await tab.Page.GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.PressAsync("Delete now");
        await tab.ExpectAsync("Deleted ");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[0]) == 0, "the model to be deleted");
    }

    [Fact, Trait("takes", "long")]
    public async Task Download_SendsVerifiedFiles_AlsoThoseOfOtherNodes_AndFailsOnDamage()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var folder = ModelFolder.Create(swarm.At("own"), seed: 1, shards: 2, 2 * ModelFolder.MiB);
        ModelFolder.Write(folder, "notes/a b&ü#.txt", 500, seed: 2);
        ModelFolder.Write(folder, "empty.txt", 0, seed: 3);
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm.DonateAsync(1, "100MB");
        await using var tab = await SignInAsync(swarm[1]);
        await tab.PressAsync("Catalogue");
        await tab.PressAsync(Model);

        var archive = await DownloadAsync(tab, "Download as ZIP");
        Assert.Equal("Model-1.zip", archive.SuggestedFilename);
        await ZipFile.ExtractToDirectoryAsync(await archive.PathAsync(), swarm.At("unzipped"));
        ModelFolder.AssertSame(folder, swarm.At("unzipped", "Model-1"));
        await tab.Page.GetByText("Show files").ClickAsync();
        var file = await DownloadAsync(tab, "notes/a b&ü#.txt");
        Assert.Equal("a b&ü#.txt", file.SuggestedFilename);
        Assert.Equal(
            await File.ReadAllBytesAsync(Path.Combine(folder, "notes/a b&ü#.txt")),
            await File.ReadAllBytesAsync(await file.PathAsync()));

        await using var reader = await fixture.Browser.OpenAsync(new Uri(archive.Url), DisplayProfile.Desktop);
        Assert.Equal(403, (await reader.Page.GotoAsync(archive.Url))!.Status);

        await swarm[1].KillAsync();
        await using var holder = await SignInAsync(swarm[0]);
        await holder.PressAsync(Model);
        ModelFolder.Write(folder, "model-00002-of-00002.bin", 2 * ModelFolder.MiB, seed: 9);
        Assert.NotNull(await (await DownloadAsync(holder, "Download as ZIP")).FailureAsync());
    }

    [Fact]
    public async Task Donate_AcceptsOnlyListedFolders()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await swarm.DonateAsync(0, "10MB");
        await using var tab = await SignInAsync(swarm[0]);
        var inState = tab.Page.GetByRole(AriaRole.Radio, new() { Name = Path.Combine(swarm[0].State, "donation") });

        await tab.PressAsync("Donate more");
        await inState.CheckAsync();
        await inState.EvaluateAsync("(radio, path) => radio.value = path", swarm.At("unlisted"));
        await tab.Page.GetByLabel("Total size").FillAsync("20 MB");
        await tab.PressAsync("Donate");
        await tab.ExpectRefusalAsync("is not one of the folders");
        Assert.False(Directory.Exists(swarm.At("unlisted")));
        await tab.CheckLayoutAsync("donate");

        await inState.CheckAsync();
        await tab.PressAsync("Donate");
        await tab.ExpectAsync("of 30.0 MB used");
        Assert.Equal(2, (await ListAsync(swarm[0], "donations", "donations")).Count);
    }

    [NamespaceFact, Trait("takes", "long")]
    public async Task Donate_OffersAMountedDisk()
    {
        // Not in /tmp, which may be in memory, or in /var/tmp, which a container has on overlayfs.
        var disk = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, $"disk-{Guid.NewGuid():N}"));
        try
        {
            disk.CreateSubdirectory("photos");
            string[] mount = ["unshare", "--mount", "sh", "-c", "mount --bind \"$0\" /mnt && exec \"$@\"", $"{disk}"];
            await using var swarm = await Swarm.StartAsync(nodes: 1, start: new DaemonStart { Wrapper = mount });
            await using var tab = await SignInAsync(swarm[0]);

            await tab.PressAsync("Donate space");
            await tab.Page.GetByRole(AriaRole.Radio, new() { Name = "/mnt/weightswarm" }).CheckAsync();
            await tab.Page.GetByLabel("Total size").FillAsync("20 MB");
            await tab.PressAsync("Donate");

            await tab.ExpectAsync("of 20.0 MB used");
            Assert.NotEmpty(Directory.GetFileSystemEntries(Path.Combine(disk.FullName, "weightswarm")));
        }
        finally
        {
            disk.Delete(recursive: true);
        }
    }

    [Fact, Trait("takes", "long")]
    public async Task Limits_AreEdited_WithoutRoundingTheOthers()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await swarm[0].AskAsync("limits", "set", "--down", "1234567");
        await using var tab = await SignInAsync(swarm[0]);
        var (page, upload) = (tab.Page, tab.Page.GetByLabel("Upload, such as"));

        await tab.PressAsync("Edit limits");
        await upload.FillAsync("fast");
        await page.GetByLabel("Traffic per month").FillAsync("1 TB");
        await tab.PressAsync("Save");
        await tab.ExpectRefusalAsync("'fast' is not a rate");
        await upload.FillAsync("5 MB/s");
        await tab.PressAsync("Save");
        await tab.ExpectAsync("Limited to 5.0 MB/s up and 1.2 MB/s down");
        await tab.ExpectAsync("cap 1 TB");
        Assert.Contains("1234567", (await swarm[0].AskAsync("limits")).GetRawText(), StringComparison.Ordinal);

        await page.GetByLabel("Times", new() { Exact = true }).FillAsync("sat,sun; mon-fri 08:00-18:00");
        await page.GetByLabel("Upload at these times").FillAsync("500 kB");
        await tab.PressAsync("Add to the schedule");
        await tab.ExpectAsync("upload 500.0 kB/s");
        await tab.CheckLayoutAsync("limits");
        await tab.PressAsync("Remove");
        await Assertions.Expect(page.Locator(".rules li")).ToHaveCountAsync(0);
        await upload.FillAsync("");
        await tab.PressAsync("Save");
        await tab.ExpectAsync("Download is limited to 1.2 MB/s");
    }

    [Fact]
    public async Task Refresh_KeepsTypedTextAndFocus_WhileSectionsComeAndGo()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var tab = await SignInAsync(swarm[0]);
        var name = tab.Page.GetByLabel(NameField);
        await name.PressSequentiallyAsync("org/half-ty");

        await swarm.DonateAsync(0, "10MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm[0].AskAsync("pause", "1h");
        await tab.ExpectAsync("Resume now");
        await tab.ExpectAsync("1 in the network");

        await tab.Page.Keyboard.TypeAsync("ped");
        await Assertions.Expect(name).ToHaveValueAsync("org/half-typed");
    }

    [Fact]
    public async Task Refresh_ContinuesAtItsInterval_AfterOneSlowResponse()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        await using var tab = await SignInAsync(swarm[0]);
        await tab.Page.Clock.InstallAsync();
        await tab.Page.ReloadAsync();
        var delayed = new TaskCompletionSource();
        await tab.Page.RouteAsync(tab.Page.Url, DelayAsync, new() { Times = 1 });
        await delayed.Task;

        await swarm[0].AskAsync("pause", "1h");

        await tab.ExpectAsync("Resume now");

        async Task DelayAsync(IRoute route)
        {
            var response = await route.FetchAsync();
            await tab.Page.Clock.FastForwardAsync("01:00");
            await route.FulfillAsync(new() { Response = response });
            delayed.SetResult();
        }
    }

    [GeneratedRegex(@"of 4\.2 MB at .+/s, about .+ left")]
    private static partial Regex TimeLeftRegex();

    internal static async Task<Swarm> StartAsync(HubUnderTest hub)
    {
        var start = new DaemonStart { Wrapper = ["env", $"WEIGHTSWARM_DASHBOARD_HUB={hub.Url}"] };
        var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, start: start);
        await swarm.DonateAsync(0, "100MB");
        return swarm;
    }

    private static HubRepository Publish(HubUnderTest hub, Swarm swarm, int seed)
    {
        var repository = new HubRepository(
            Model, ModelFolder.Create(swarm.At($"hub{seed}"), seed, shards: 2, 2 * ModelFolder.MiB));
        hub.Add(repository);
        return repository;
    }

    internal static async Task LookUpAsync(Tab tab, string text)
    {
        await tab.Page.GetByLabel(NameField).FillAsync(text);
        await tab.PressAsync("Look up");
    }

    private static Task<IDownload> DownloadAsync(Tab tab, string link) =>
        tab.Page.RunAndWaitForDownloadAsync(
            () => tab.Page.GetByRole(AriaRole.Link, new() { Name = link }).ClickAsync());

    internal static async Task<List<JsonElement>> ListAsync(DaemonProcess node, string command, string field) =>
        [.. (await node.AskAsync(command)).GetProperty(field).EnumerateArray()];

    private async Task<Tab> SignInAsync(DaemonProcess node) =>
        await fixture.Browser.SignInAsync(await node.AskAsync("open"), DisplayProfile.Desktop);
}
