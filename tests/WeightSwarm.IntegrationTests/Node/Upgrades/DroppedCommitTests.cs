using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Lets version 0.5 drop a commit.</summary>
[Trait("runs", ReleasedProgram.Stage)]
public sealed class DroppedCommitTests
{
    private const string Model = LabUnderTest.Model;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CommitThatVersion05Dropped_ComesBackFromTheStateFolder_AndCanBeOffered(bool hasFormerEntry)
    {
        var old = new DaemonStart { Program = ReleasedProgram.Find("f7dce066") };
        await using var lab = await LabUnderTest.StartAsync(start: old);
        await using var friends = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (owner, friend) = (lab.Swarm[0], friends[0]);
        await friends.DonateAsync(0, "50MB");
        var first = lab.Push((LabUnderTest.Weights, 50_000), (LabUnderTest.Template, 100), ("a.txt", 9));
        await friend.AskAsync("add", Model, "--hub", lab.Hub.Url);
        // Version 0.5 dates main by its core's last input. Adding after the friend makes the next commit the later one.
        (await lab.AddAsync()).Succeeded();
        await friend.AskAsync("network", "set", "--copies", "2");
        var dropped = await lab.ReleaseAsync((LabUnderTest.Template, 100));
        await owner.AskAsync("network", "join", await friends.InviteAsync(), "--yes");
        await friends.WaitForCopiesAsync(friend, Model, 2);
        await owner.StopAsync();
        var disk = lab.Swarm.GetDonation(0);
        foreach (var folder in Directory.GetDirectories(disk, "recovery", SearchOption.AllDirectories))
            Directory.Delete(folder, recursive: true);
        if (!hasFormerEntry)
        {
            using var database = Database.Open(Path.Combine(owner.State, "weightswarm.db"));
            database.Write("DELETE FROM former_record");
        }

        await owner.RestartAsync(new DaemonStart());

        await owner.WaitForLogAsync($"Recovered {Model}@{dropped.Commit}");
        await lab.Swarm.WaitUntilHeldAsync(owner, Model);
        await owner.AssertRestoresAsync($"{Model}@{dropped.Commit}", dropped.Folder);
        await owner.AssertRestoresAsync(Model, first.Folder);
        await owner.AskAsync("network", "offer", Model);
        await friends.UntilAsync(
            async () => (await friend.RunAsync("proposals", "accept", Model)).ExitCode == 0, "the proposal");
        await friend.AssertRestoresAsync(hasFormerEntry ? Model : $"{Model}@{dropped.Commit}", dropped.Folder);
    }
}
