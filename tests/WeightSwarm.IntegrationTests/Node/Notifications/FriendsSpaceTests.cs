using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Notifications;

/// <summary>Checks the founder's problems when the only friend, garage, takes donated space back.</summary>
public sealed class FriendsSpaceTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Handover_IsANoteThatNamesTheFriend_UntilItGetsADeadline()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await CopyToFriendAsync(swarm);

        await swarm[1].AskAsync("donate", "0", swarm.GetDonation(1));

        Assert.Contains("garage", await WaitForTextAsync(swarm, "handover", "note"), StringComparison.Ordinal);
        Assert.True((await swarm[0].AskAsync("doctor")).GetProperty("all_well").GetBoolean());
        Assert.Equal(10, (await swarm[0].RunAsync("health")).ExitCode);

        await swarm[1].AskAsync("donate", "0", swarm.GetDonation(1), "--deadline", "1d");

        Assert.Matches("about to delete.*garage", await WaitForTextAsync(swarm, "model-at-risk", "danger"));
    }

    [Fact]
    public async Task DeletedFolder_IsReportedAsAMissingDisk_AndItsCopyStopsCounting()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await CopyToFriendAsync(swarm);

        // The folder must vanish at once, because a partly deleted one is only damaged.
        Directory.Move(swarm.GetDonation(1), swarm.At("deleted"));
        Directory.Delete(swarm.At("deleted"), recursive: true);

        await swarm.UntilAsync(
            async () => (await swarm[0].FindProblemAsync("model-at-risk"))?.GetProperty("text").GetString() is { } text
                && text.Contains("last copy", StringComparison.Ordinal)
                && text.EndsWith("has a missing disk", StringComparison.Ordinal),
            "the copy to stop counting", Model);
        Assert.Matches("garage.* has a missing disk$", await WaitForTextAsync(swarm, "no-spare-node", "attention"));
    }

    private static async Task CopyToFriendAsync(Swarm swarm)
    {
        await swarm[1].AskAsync("labels", "set", "--name", "garage");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm.UntilAsync(
            async () => (await swarm[0].RunAsync("peers")).Output.Contains("garage", StringComparison.Ordinal),
            "the friend's name to arrive");
    }

    private static async Task<string?> WaitForTextAsync(Swarm swarm, string name, string gravity) =>
        (await swarm.WaitForProblemAsync(swarm[0], name, gravity)).GetProperty("text").GetString();
}
