using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A model's list of commits only grows, unless somebody signs a withdrawal.</summary>
public sealed class CommitListingTests
{
    private const string Model = LabUnderTest.Model, Weights = LabUnderTest.Weights, Template = LabUnderTest.Template;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OwnerWhoJoinsAFriend_BringsEveryCommit(bool friendHasTheWeights)
    {
        await using var lab = await LabUnderTest.StartAsync();
        await using var friends = await Swarm.StartAsync(nodes: 1, copies: 2);
        var (owner, friend) = (lab.Swarm[0], friends[0]);
        await friends.DonateAsync(0, "50MB");
        await lab.ReleaseAsync((Weights, 50_000), (Template, 100));
        if (friendHasTheWeights) await friend.AskAsync("add", Model, "--hub", lab.Hub.Url);
        var corrected = await lab.ReleaseAsync((Template, 100));

        await owner.AskAsync("network", "join", await friends.InviteAsync(), "--offer-all", "--yes");
        await ReviewAsync(friends, corrected);
        await owner.AssertRestoresAsync($"{Model}@{corrected.Commit}", corrected.Folder);
        await friend.AskAsync("proposals", "accept", Model);

        await friends.WaitUntilHeldAsync(friend, Model);
        await owner.KillAsync();
        await lab.AssertRestoresAllAsync(friend);
    }

    [Fact]
    public async Task MemberWithoutTheWeights_ProposesOnlyItsChanges_WhichAreDecidedOneByOne()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var first = await lab.ReleaseAsync((Weights, 50_000), (Template, 100));
        await lab.Swarm.AddNodesAsync(1);
        var (founder, member) = (lab.Swarm[0], lab.Swarm[1]);
        await lab.Swarm.JoinAsync([member]);
        await lab.Swarm.WaitForCopiesAsync(member, Model, 1);
        var wanted = lab.Push((Template, 10));
        foreach (var node in new[] { founder, member })
        {
            var preview = await CommandLineUnderTest.RunAsync(
                ["--state", node.State, "add", Model, "--hub", lab.Hub.Url, "--dry-run"]);
            Assert.Equal(node == member, preview.Output.Contains("only be a proposal", StringComparison.Ordinal));
        }
        var requests = lab.Hub.Log.Count;

        Assert.True((await lab.AddAsync(node: 1)).Succeeded().Json.GetProperty("proposed").GetBoolean());
        var unwanted = lab.Push(("modeling.py", 10));
        (await lab.AddAsync(node: 1)).Succeeded();

        Assert.DoesNotContain(lab.Hub.Log.Skip(requests), line => line.Contains(Weights, StringComparison.Ordinal));
        var review = await ReviewAsync(lab.Swarm, unwanted);
        Assert.Contains("contains-code", review.Output, StringComparison.Ordinal);
        Assert.Contains($"becomes main of {Model}", review.Output, StringComparison.Ordinal);
        var id = review.Json.GetProperty("model").GetProperty("info_hash_v2").GetString();
        await founder.AssertRestoresAsync($"{id}@{unwanted.Commit}", unwanted.Folder);
        await founder.AssertRestoresAsync(Model, first.Folder);

        string[] refuse = ["proposals", "refuse", $"{Model}@{unwanted.Commit}", "--reason", "no code"];
        (await founder.RunAsync(refuse)).Failed(2, "ambiguous", "several proposed commits");
        await founder.AskAsync("proposals", "accept", $"{Model}@{wanted.Commit}");
        await founder.AskAsync(refuse);
        await member.KillAsync();
        Assert.Single(await founder.ListAsync("name"));
        await founder.AssertRestoresAsync(Model, wanted.Folder);
    }

    [Fact]
    public async Task FounderFromAnOldImage_DropsNoCommit_ByAddingAnother()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (swarm, founder, friend) = (lab.Swarm, lab.Swarm[0], lab.Swarm[1]);
        await lab.ReleaseAsync((Weights, 50_000), (Template, 100));
        await swarm.WaitUntilHeldAsync(friend, Model);
        var putBack = await lab.TakeImageOfFounderAsync();
        await swarm.WaitUntilHeldAsync(founder, Model);
        await lab.WaitForMainAsync(friend, await lab.ReleaseAsync((Template, 100)));
        await lab.AssertRestoresAllAsync(friend);
        await friend.StopAsync();

        await putBack();
        await swarm.WaitUntilHeldAsync(founder, Model);
        await lab.ReleaseAsync((Template, 100));
        await friend.RestartAsync();
        await swarm.JoinAsync([friend]);

        await swarm.UntilAsync(
            async () => (await founder.AskAsync("show", Model)).GetProperty("commits").GetArrayLength() == 3,
            "the founder to learn of the commit that it had forgotten");
        await lab.AssertRestoresAllAsync(founder);
    }

    [Fact]
    public async Task RemovalSince_TakesAThiefsCommitOffMain_UntilTheFounderAddsIt()
    {
        await using var lab = await LabUnderTest.StartAsync(nodes: 2);
        var (founder, thief) = (lab.Swarm[0], lab.Swarm[1]);
        await lab.ReleaseAsync((Weights, 50_000), (Template, 100));
        var honest = await lab.ReleaseAsync((Template, 100));
        await founder.AskAsync("network", "curator", "add", thief.Id);
        await thief.WaitUntilCuratorAsync();
        await lab.Swarm.WaitUntilHeldAsync(thief, Model);
        var since = TimeProvider.System.GetUtcNow().ToString("O");
        var stolen = lab.Push(("modeling.py", 10));
        (await lab.AddAsync(node: 1)).Succeeded();
        await lab.WaitForMainAsync(founder, stolen);
        await founder.AskAsync("network", "set", "--model", Model, "--copies", "3");

        var removal = await founder.AskAsync("network", "curator", "remove", thief.Id, "--since", since);

        Assert.Contains(stolen.Commit[..12], removal.GetProperty("notes").GetRawText(), StringComparison.Ordinal);
        await founder.AssertRestoresAsync(Model, honest.Folder);
        await lab.WaitForMainAsync(thief, honest);
        (await lab.AddAsync(node: 1)).Failed((int)ExitCode.Refused, "withdrawn", "ask the founder");
        (await lab.AddAsync()).Succeeded();
        await lab.AssertRestoresAllAsync(founder);
    }

    private static async Task<RunResult> ReviewAsync(Swarm network, HubRepository newest)
    {
        RunResult? review = null;
        await network.UntilAsync(
            async () => (review = await network[0].RunAsync("proposals", "show", Model)).ExitCode == 0
                && review.Json.GetProperty("model").GetProperty("revision").GetString() == newest.Commit,
            $"the proposal of {newest.Commit}");
        return review!;
    }
}
