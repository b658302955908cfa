using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Web;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Reports on a commit that is named describe that commit, and not the one that main leads to.</summary>
public sealed class NamedCommitHealthTests
{
    private const string Model = LabUnderTest.Model;

    [Fact]
    public async Task CommitThatAHolderLacks_IsNotSafe_AlthoughMainIs()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, node) = (lab.Swarm, lab.Swarm[0]);
        var first = await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        await lab.ReleaseAsync((LabUnderTest.Template, 200));
        await WaitForRiskAsync(Model, "safe");
        await node.AskAsync("limits", "set", "--up", "20kB");
        var pinned = lab.Push((LabUnderTest.Template, 5_000_000)) with { Tags = ["v1"] };
        lab.Hub.Add(new HubRepository(Model, lab.Push((LabUnderTest.Template, 300)).Folder, pinned) { Id = pinned.Id });
        (await lab.AddAsync($"{Model}@v1")).Succeeded();
        await swarm.SettleAsync();

        var id = (await Swarm.GetHealthAsync(node, Model)).GetProperty("info_hash_v2").GetString();
        var (name, warning) = ($"{Model}@{pinned.Commit}", $"{pinned.Commit[..12]} has 1 of 2 copies confirmed");
        foreach (var text in new[] { name, $"{Model}@{pinned.Commit[..7]}", $"{Model}@v1", $"{id}@{pinned.Commit}" })
        {
            var result = await node.RunAsync("health", text);
            var health = result.Json.GetProperty("models")[0];
            Assert.Equal(
                (10, "critical", pinned.Commit),
                (result.ExitCode, health.GetProperty("risk").GetString(), health.GetProperty("revision").GetString()));
        }
        foreach (var command in new[] { "health", "why", "show" })
        {
            var output = (await CommandLineUnderTest.RunAsync(["--state", node.State, command, name])).Output;
            Assert.True(output.Contains(warning, StringComparison.Ordinal), output);
            if (command == "health")
                Assert.StartsWith($"The commit {pinned.Commit[..12]} is not safe.", output, StringComparison.Ordinal);
        }
        using var owner = await WebUser.SignInAsOwnerAsync(node.State);
        var page = (await WebPage.LoadAsync(owner, $"/models/{id}@{pinned.Commit}")).Succeeded();
        Assert.Contains("This commit is not safe", page.Text, StringComparison.Ordinal);
        foreach (var other in new[] { Model, $"{Model}@main", $"{Model}@{first.Commit}" })
            (await node.RunAsync("health", other)).Succeeded();

        await node.AskAsync("limits", "set", "--up", "unlimited");
        await WaitForRiskAsync(name, "safe");

        Task WaitForRiskAsync(string text, string risk) => swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(node, text)).GetProperty("risk").GetString() == risk,
            $"{text} to be {risk}");
    }

    [Fact]
    public async Task CommitFromAFormerNetwork_IsNotRatedLikeItsCataloguedWeights()
    {
        await using var lab = await LabUnderTest.StartAsync();
        await using var friends = await Swarm.StartAsync(nodes: 1, copies: 1);
        var owner = lab.Swarm[0];
        await friends.DonateAsync(0, "50MB");
        await lab.ReleaseAsync((LabUnderTest.Weights, 50_000));
        await friends[0].AskAsync("add", Model, "--hub", lab.Hub.Url);
        var own = await lab.ReleaseAsync((LabUnderTest.Template, 100));
        await owner.AskAsync("network", "join", await friends.InviteAsync(), "--yes");
        await lab.Swarm.UntilAsync(
            async () => (await owner.RunAsync("health", Model)).ExitCode == 0, "the friend's catalogue");

        var (name, message) = ($"{Model}@{own.Commit}", $"{own.Commit[..12]} is not in the catalogue");
        (await owner.RunAsync("health", name)).Failed(3, "no-such-model", message);
        Assert.Contains(message, (await owner.AskAsync("show", name)).GetRawText(), StringComparison.Ordinal);
    }
}
