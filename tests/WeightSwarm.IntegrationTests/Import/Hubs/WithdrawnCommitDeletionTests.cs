using System.Security.Cryptography;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary><c>catalogue.delete-withdrawn</c> removes a withdrawn commit's files, and nothing else.</summary>
public sealed class WithdrawnCommitDeletionTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Template = LabUnderTest.Template;

    [Fact]
    public async Task Setting_DeletesTheFiles_AlsoFromADiskThatReturns_UntilTheCommitIsAddedAgain()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, founder, friend) = (lab.Swarm, lab.Swarm[0], lab.Swarm[1]);
        foreach (var node in swarm.Nodes)
        {
            await File.WriteAllTextAsync($"{node.State}.toml", "");
            await node.StopAsync();
            await node.RestartAsync(new DaemonStart { Config = $"{node.State}.toml" });
        }
        await swarm.JoinAsync([friend]);
        await lab.ReleaseAsync((Weights, 50_000), (Template, 10));
        var wrong = await lab.ReleaseAsync((Template, 20), ("tokenizer.json", 100));
        await lab.ReleaseAsync((Template, 30));
        var (name, disk) = ($"{Model}@{wrong.Commit}", swarm.GetDonation(1));
        var hash = Convert.ToHexStringLower(SHA256.HashData(wrong.Read(Template)));
        await swarm.WaitForCopiesAsync(friend, Model, 2);
        await swarm.UntilAsync(() => Task.FromResult(HasFile(disk)), "the friend's disk to have the commit");

        Directory.Move(disk, $"{disk}.unplugged");
        await founder.AskAsync("withdraw", name);
        await friend.AskAsync("config", "set", "catalogue.delete-withdrawn", "true");
        await swarm.UntilAsync(() => Task.FromResult(!HasFile(friend.State)), "the file to leave the state folder");
        Directory.Move($"{disk}.unplugged", disk);
        await swarm.UntilAsync(() => Task.FromResult(!HasFile(disk)), "the file to leave the disk");

        await friend.AskAsync("verify", Model);
        await friend.AssertRestoresAsync(Model, lab.Commits[2].Folder);
        Assert.False(HasFile(friend.State));
        Assert.True(HasFile(founder.State) && HasFile(swarm.GetDonation(0)));

        await founder.AskAsync("config", "set", "catalogue.delete-withdrawn", "true");
        await swarm.UntilAsync(() => Task.FromResult(!HasFile(founder.State)), "the last copy to be deleted");
        Assert.False(HasFile(swarm.GetDonation(0)));

        // The test hub knows only the commit that it was given last.
        lab.Hub.Add(wrong);
        (await lab.AddAsync(name)).Succeeded();
        await swarm.UntilAsync(() => Task.FromResult(HasFile(disk)), "the commit to return");
        await friend.AssertRestoresAsync(name, wrong.Folder);

        await founder.AskAsync("pin", Model);
        await founder.AskAsync("withdraw", Model);
        await swarm.UntilAsync(() => Task.FromResult(!HasFile(friend.State)), "the file to go with its model");
        Assert.False(HasFile(disk));
        await founder.AssertRestoresAsync(name, wrong.Folder);

        bool HasFile(string folder) =>
            Directory.EnumerateFiles(folder, $"*{hash}*", SearchOption.AllDirectories)
                .Any(path => !path.EndsWith(".tmp", StringComparison.Ordinal));
    }
}
