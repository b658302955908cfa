using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

public sealed class RefusedProofTests
{
    [Fact]
    public async Task Proof_IsFetchedInTheBackground_OnceTheMirrorServesGit()
    {
        await using var lab = await LabUnderTest.StartAsync();
        lab.Push((LabUnderTest.Weights, ModelFolder.MiB));
        lab.Hub.Misbehave = HubFaults.NoGit;
        Assert.Contains("saved no Git commit proof", (await lab.AddAsync()).Output, StringComparison.Ordinal);

        lab.Hub.Misbehave = _ => Task.FromResult(false);

        await lab.Swarm.UntilAsync(
            async () => (await lab.Swarm[0].RunAsync("show", LabUnderTest.Model, "--proof")).ExitCode == 0, "a proof");
    }
}
