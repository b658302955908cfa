using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A removal takes only what it names, and no rule undoes it.</summary>
public sealed class CommitRemovalTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Template = LabUnderTest.Template;

    [Fact]
    public async Task OneCommit_IsRefusedOrWithdrawnAlone_AndTheWholeModelNamesAll()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var node = lab.Swarm[0];
        await lab.ReleaseAsync((Weights, 50_000), (Template, 10));
        await lab.ReleaseAsync((Template, 20));
        await lab.ReleaseAsync((Template, 30));
        var names = lab.Commits.Select(commit => $"{Model}@{commit.Commit[..12]}").ToList();
        await node.AskAsync("network", "set", "--model", names[1], "--copies", "3");
        await node.AskAsync("network", "set", "--model", names[1], "--copies", "default");
        await node.AskAsync("unpin", names[1]);

        string[][] refused =
            [["unshare", names[1], "--now"], ["unshare", $"{Model}@main"], ["withdraw", names[0]]];
        foreach (var command in refused) (await node.RunAsync(command)).Failed(2, "ambiguous", names[2]);

        Assert.Equal(names[1], (await node.AskAsync("withdraw", names[2])).GetProperty("current").GetString());
        await node.AssertRestoresAsync(Model, lab.Commits[1].Folder);
        await node.AskAsync("network", "offer", names[2]);
        await lab.AssertRestoresAllAsync(node);

        foreach (var command in (string[][])[["withdraw", Model], ["unshare", Model, "--yes"]])
        {
            var commits = (await node.AskAsync(command)).GetProperty("commits").EnumerateArray();
            Assert.Equal(names, commits.Select(one => one.GetString()!).Reverse());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rule_FromAnOldImage_LosesToTheWithdrawalThatItMissed(bool hasNewerCommit)
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, founder, friend) = (lab.Swarm, lab.Swarm[0], lab.Swarm[1]);
        ModelFolder.Write(swarm.At("other"), Weights, 40_000, seed: 7);
        lab.Hub.Add(new HubRepository("lab/other", swarm.At("other")));
        await founder.AskAsync("follow", "lab", "--hub", lab.Hub.Url, "--yes");
        await WaitForModelsAsync(friend, 1);
        var putBack = await lab.TakeImageOfFounderAsync();
        lab.Push((Weights, 50_000));
        await WaitForModelsAsync(friend, 2);
        await founder.AskAsync("withdraw", Model);
        await WaitForModelsAsync(friend, 1);
        await friend.StopAsync();
        if (hasNewerCommit) lab.Push((Template, 10));

        await putBack();
        await WaitForModelsAsync(founder, 2);
        await friend.RestartAsync();
        await swarm.JoinAsync([friend]);

        await WaitForModelsAsync(founder, 1);
        await WaitForModelsAsync(friend, 1);

        Task WaitForModelsAsync(DaemonProcess node, int count) => swarm.UntilAsync(
            async () => (await node.ListAsync("state"))
                .Count(row => row.EndsWith(" active", StringComparison.Ordinal)) == count,
            $"{count} catalogued models");
    }
}
