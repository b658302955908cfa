using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>
/// The mixed-version test that CI runs. Its released daemon is a managed build, which is too slow on a busy machine.
/// </summary>
[Collection(SerialTests.Name)]
public sealed class LatestReleaseTests
{
    private const string Model = "org/model";

    [Theory]
    [InlineData("1a2fcbaf")]
    [InlineData("7fb6795e")]
    public async Task Release_TakesOverAnUnsharedCopy_AndHandsItBackWhenDrained(string release)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find(release) });
        var (current, old) = (swarm[1], swarm[2]);
        await swarm.JoinAsync([old]);
        var original = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, original, Model);
        await swarm.WaitUntilHeldAsync(current, Model);
        await swarm.DonateAsync(2, "50MB");

        (await ReleasedProgram.RunAsync(release, current, "unshare", Model, "--yes")).Succeeded();
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(current) == 0, "the hand-over", Model);
        await swarm.WaitUntilHeldAsync(old, Model);

        await current.AskAsync("accept", "1");
        await old.AskAsync("drain");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(old) == 0, "the drain", Model);
        await swarm[0].KillAsync();
        await old.KillAsync();
        await current.AssertRestoresAsync(Model, original);
    }

    [Fact]
    public async Task Release_SeesOneWholeModel_WhateverIsAttachedToIt()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000), (LabUnderTest.Template, 100));
        await lab.ReleaseAsync((LabUnderTest.Template, 100));
        await lab.Swarm.AddNodesAsync(1, new() { Program = ReleasedProgram.Find("7fb6795e") });
        var old = lab.Swarm[1];
        await lab.Swarm.JoinAsync([old]);
        await lab.WaitForMainAsync(old, first);

        await lab.Swarm.DonateAsync(1, "50MB");
        await old.AskAsync("pin", LabUnderTest.Model);
        await lab.Swarm.UntilAsync(
            async () => (await lab.Swarm[0].RunAsync("show", LabUnderTest.Model)).Output
                .Contains("1 node older than 0.5", StringComparison.Ordinal),
            "the warning about the older holder");
        Assert.Single(await old.ListAsync("name"));
        foreach (var (node, commit) in new[] { (old, first), (lab.Swarm[0], lab.Commits[^1]) })
        {
            var folder = lab.Swarm.At($"from-{node.Id}");
            (await ReleasedProgram.RunAsync("7fb6795e", node, "restore", LabUnderTest.Model, folder)).Succeeded();
            ModelFolder.AssertSame(commit.Folder, folder);
        }
    }
}
