using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>An owner who has only the dashboard stops donating in a network of two.</summary>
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
}
