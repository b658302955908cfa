using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedy for a published site that cannot be updated.</summary>
public sealed class PublishRemedyTests
{
    [RemedyFact("publish-failing")]
    [Trait("takes", "long")]
    public async Task FullDisk_LeavesTheOldSite_UntilTheRetry()
    {
        await using var rig = await RemedyRig.StartAsync();
        var disk = await rig.Machine.AddDiskAsync(mebibytes: 1);
        await rig.Node.AskAsync("publish", $"{disk}/site", "--keep", "--seeder", "seed.example.org:6881");
        await rig.Machine.MustAsync("cp", "-r", $"{disk}/site", rig.Swarm.At("before"));
        await rig.Machine.RunAsync($"head -c 2M /dev/zero > {ShellQuoting.Quote($"{disk}/filler")}");
        await rig.Swarm.AddAsync(0, ModelFolder.Create(rig.Swarm.At("new"), seed: 9, shards: 1, 1000), "org/new");
        var problem = await rig.WaitForAsync("publish-failing");
        (await rig.Node.RunAsync("publish", $"{disk}/site")).Failed(8, "no-space", $"{disk}/site");
        await rig.Machine.MustAsync("diff", "-r", $"{disk}/site", rig.Swarm.At("before"));

        await rig.Machine.MustAsync("rm", $"{disk}/filler");
        await rig.RunAsync(problem.Command);
        await rig.Machine.MustAsync("grep", "-q", "seed.example.org.*org/new", $"{disk}/site/catalogue.json");
        await rig.AssertResolvedAsync(problem);
    }
}
