using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>An owner who has only the dashboard stops donating, or loses a disk.</summary>
public sealed class HandoverPageTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task StopDonating_SaysThatNobodyCanHelp_AndForcingItRechecksTheLoss()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[1].State);

        var blocked = await (await owner.OpenAsync()).PressAsync("Stop donating");
        Assert.Contains($"cannot finish handing over {Model}", blocked.Text, StringComparison.Ordinal);
        var harmless = await blocked.PressAsync("finish now");
        Assert.Contains("No model loses its last copy", harmless.Text, StringComparison.Ordinal);

        var overview = await blocked.PressAsync("keep donating");
        Assert.Contains("no longer running", (await harmless.ConfirmAsync()).Text, StringComparison.Ordinal);

        blocked = await overview.PressAsync("Stop donating");
        await swarm[0].AskAsync("unshare", Model);
        await swarm.UntilAsync(
            async () => (await blocked.PressAsync("finish now")).Text.Contains("LOST", StringComparison.Ordinal),
            "the other copy to go", Model);
        var refused = await harmless.ConfirmAsync();
        Assert.Contains("Nothing was deleted", refused.Text, StringComparison.Ordinal);

        (await refused.ConfirmAsync()).Succeeded();
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the handover to end", Model);
    }

    [Fact]
    public async Task Folder_IsTakenOverWithItsModel_AndForgottenOnlyWhileItIsMissing()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        await swarm[0].KillAsync();
        await swarm[1].TerminateAsync(TimeSpan.FromMinutes(1));
        File.Delete(Path.Combine(swarm.GetDonation(1), ".weightswarm-donation"));
        await swarm[1].RestartAsync();
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[1].State);

        var forget = await PressAsync("Forget this disk");
        (await (await PressAsync("Take over")).ConfirmAsync()).Succeeded();
        await swarm.WaitUntilHeldAsync(swarm[1], Model);
        Assert.Contains("that disk is back", (await forget.ConfirmAsync()).Text, StringComparison.Ordinal);

        Directory.Move(swarm.GetDonation(1), swarm.At("drawer"));
        (await (await PressAsync("Forget this disk")).ConfirmAsync()).Succeeded();
        Assert.Empty((await swarm[1].AskAsync("donations")).GetProperty("donations").EnumerateArray());

        async Task<WebPage> PressAsync(string label)
        {
            WebPage? page = null;
            await swarm.UntilAsync(
                async () => (page = await owner.OpenAsync()).HasButton(label), $"the button '{label}'");
            return await page!.PressAsync(label);
        }
    }

    [Fact]
    public async Task CancelledShrink_RestoresTheEarlierSize_AlsoAfterARestart()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "200MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 4 * ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);
        // Nobody can take the copy now.
        await swarm[0].KillAsync();
        await swarm.DonateAsync(1, "3MB");
        await swarm.DonateAsync(1, "2MB");
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[1].State);

        (await (await owner.OpenAsync()).PressAsync("keep donating")).Succeeded();

        var donation = (await swarm[1].AskAsync("donations")).GetProperty("donations")[0];
        Assert.Equal(200_000_000, donation.GetProperty("quota_bytes").GetInt64());
    }

    [Theory]
    [InlineData("the page after leaving")]
    [InlineData("the overview")]
    [InlineData("unshare")]
    public async Task CopiesErasedAfterLeaving_FreeTheDisk_AndAreFetchedAgainAfterRejoining(string way)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        string[] models = [Model, "org/other"];
        foreach (var (seed, name) in models.Index())
        {
            await swarm.AddAsync(0, ModelFolder.Create(swarm.At($"{seed}"), seed, shards: 1, ModelFolder.MiB), name);
            await swarm.WaitForCopiesAsync(swarm[1], name, 2);
        }
        using var owner = await WebUser.SignInAsOwnerAsync(swarm[1].State);
        var left = await (await (await owner.OpenAsync("/network")).PressAsync("Leave the network")).ConfirmAsync();

        if (way == "unshare")
            await swarm[1].AskAsync(["unshare", .. models, "--now", "--yes"]);
        else
        {
            var question = await (way == "the overview" ? await owner.OpenAsync() : left).PressAsync("Stop donating");
            Assert.Contains("stores 2 models", question.Text, StringComparison.Ordinal);
            Assert.Contains("Erased 2 models", (await question.ConfirmAsync()).Text, StringComparison.Ordinal);
            Assert.Contains("Nothing was erased", (await question.ConfirmAsync()).Text, StringComparison.Ordinal);
            await swarm.UntilAsync(
                async () => (await swarm[1].AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
                "the donation to end");
        }

        Assert.Empty(Directory.GetFiles(swarm.GetDonation(1), "*.bin", SearchOption.AllDirectories));
        await swarm[1].AskAsync("network", "join", await swarm.InviteAsync());
        await swarm.DonateAsync(1, "100MB");
        foreach (var name in models) await swarm.WaitUntilHeldAsync(swarm[1], name);
    }
}
