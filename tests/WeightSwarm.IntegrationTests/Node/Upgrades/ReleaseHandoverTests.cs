using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>A released daemon and a current one hand a copy over in both directions.</summary>
[Trait("runs", ReleasedProgram.Stage)]
public sealed class ReleaseHandoverTests
{
    private const string Model = "org/model";

    [Theory]
    [InlineData("1a2fcbaf")]
    [InlineData("7fb6795e")]
    [InlineData("f7dce066")]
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
}
