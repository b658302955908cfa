using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>The current daemon can use a state folder written by the released version.</summary>
[Trait("takes", "short")]
public sealed class ReleasedStateTests
{
    [Fact]
    public async Task StateFromReleasedVersion_IsServedAndRestored()
    {
        using var work = new WorkFolder();
        await using var daemon = await DaemonProcess.StartAsync(ReleasedState.UnpackInto(work.Path));
        Assert.Equal(ReleasedState.Node, daemon.Id);
        var network = (await daemon.AskAsync("network", "show")).GetProperty("network");
        Assert.True(network.GetProperty("founder").GetBoolean());
        await Eventually.True(
            async () => (await daemon.AskAsync("status")).GetProperty("slices_held").GetInt32() == 2,
            TimeSpan.FromSeconds(60), () => $"expected both slices to be held\n{daemon.LogTail}");
        foreach (var model in new[] { "org/theirs", "org/own" })
            await daemon.AskAsync("restore", model, work.At(model));
        ModelFolder.AssertSame(work.At("own"), work.At("org/own"));
    }
}
