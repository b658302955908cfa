using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for models that get no second copy because the other node is full.</summary>
public sealed class FullNetworkRemedyTests
{
    private const string New = "org/new";

    [RemedyFact("model-at-risk")]
    public async Task DonatingThePrintedSize_CompletesTheNextCopy()
    {
        const long Donated = 3_000_000;
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 3);
        var founder = swarm[0];
        await swarm.DonateAsync(1, $"{Donated}");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("new"), seed: 1, shards: 6, ModelFolder.MiB), New);
        var problem = await swarm.WaitForProblemAsync(founder, "model-at-risk", "danger");
        var health = await ReadHealthAsync();
        var advice = Regex.Match(health, $@"\n((.+) more space, .* would complete copy 2 of {New})\.");
        Assert.True(ByteSize.TryParse(advice.Groups[2].Value, out var missing), health);
        Assert.Contains(advice.Groups[1].Value, problem.GetProperty("remedy").GetString(), StringComparison.Ordinal);
        Assert.Contains("may not survive", health, StringComparison.Ordinal);

        await swarm.DonateAsync(1, $"{Donated + missing}");

        await swarm.WaitForCopyCountAsync(founder, New, 2);
        Assert.Contains("would survive", await ReadHealthAsync(), StringComparison.Ordinal);

        async Task<string> ReadHealthAsync() =>
            (await CommandLineUnderTest.RunAsync(["--state", founder.State, "health"])).Output;
    }

    [RemedyTheory("withdrawn-kept"), EachSurface]
    public async Task WithdrawnModels_AreNamedToTheFounder_AndDeletedInOneStep_ExceptPinnedOnes(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        var (swarm, founder, friend) = (rig.Swarm, rig.Swarm[0], rig.Swarm[1]);
        rig.State = friend.State;
        await swarm.DonateAsync(1, "10MB");
        await swarm.WaitUntilHeldAsync(friend, RemedyRig.Model);
        foreach (var (seed, name, bytes) in new[] { (2, "org/old", 2 * ModelFolder.MiB), (3, "org/pinned", 5000) })
        {
            await swarm.AddAsync(0, ModelFolder.Create(swarm.At($"model{seed}"), seed, shards: 2, bytes), name);
            await swarm.WaitUntilHeldAsync(friend, name);
        }
        await friend.AskAsync("pin", "org/pinned");
        foreach (var name in new[] { RemedyRig.Model, "org/old", "org/pinned" })
            await founder.AskAsync("withdraw", name);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("new"), seed: 4, shards: 6, ModelFolder.MiB), New);
        foreach (var command in new string[][] { ["health"], ["status"], ["why", New] })
        {
            var advice = "";
            await swarm.UntilAsync(async () =>
            {
                advice = (await CommandLineUnderTest.RunAsync(["--state", founder.State, .. command])).Output;
                return advice.Contains("ithdrawn models use 6.4 MB on node ", StringComparison.Ordinal);
            }, $"{command[0]} to name the withdrawn models");
            Assert.DoesNotContain("donate more", advice, StringComparison.Ordinal);
        }
        var kept = Assert.Single((await founder.RunAsync("health")).Json.GetProperty("withdrawn").EnumerateArray());
        Assert.Equal(friend.Id, kept.GetProperty("node_id").GetString());
        var note = await rig.WaitForAsync("withdrawn-kept");
        (await friend.RunAsync("unshare", "--withdrawn")).Failed(1, "not-confirmed");

        await rig.ApplyAsync(surface, note, RemedyActionKind.Remove, $"{note.Command} --yes");

        await swarm.WaitForCopyCountAsync(founder, New, 2);
        await swarm.UntilAsync(
            async () => !(await founder.RunAsync("health")).Json.TryGetProperty("withdrawn", out _), "the deletion");
        Assert.Equal([$"{New} active", "org/pinned withdrawn"], (await friend.ListAsync("state")).Order());
        Assert.Empty((await friend.AskAsync("unshare", "--withdrawn")).GetProperty("models").EnumerateArray());
    }

    [RemedyFact("model-at-risk")]
    public async Task VanishedLastCopy_IsAProblemDespiteFewCopies_UntilSomeoneWithSpaceIsInvited()
    {
        var start = new DaemonStart { Options = ["--local-origins"] };
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, start: start);
        var (founder, model) =
            (swarm[0], new HubRepository(New, ModelFolder.Create(swarm.At("hub"), 1, shards: 4, ModelFolder.MiB)));
        await using var hub = await HubUnderTest.StartAsync(model);
        await swarm.DonateAsync(1, "3MB");
        await swarm.AddAsync(0, model.Folder, New, "--origin", $"{hub.Url}/{New}/resolve/{model.Commit}/");
        await swarm.WaitForProblemAsync(founder, "model-at-risk", "danger");
        await founder.AskAsync("acknowledge", "few-copies");
        Assert.Null(await founder.FindProblemAsync("model-at-risk"));

        hub.Remove(New);
        var problem = await swarm.WaitForProblemAsync(founder, "model-at-risk", "danger");

        Assert.StartsWith($"{New} is gone from ", problem.GetProperty("text").GetString());
        Assert.Equal(11, (await founder.RunAsync("doctor")).ExitCode);
        Assert.EndsWith(" invite", problem.GetProperty("command").GetString());
        await swarm.AddNodesAsync(1, start);
        await swarm[2].AskAsync("network", "join", await founder.GetInviteAsync());
        await swarm.DonateAsync(2, "50MB");
        await swarm.WaitForCopyCountAsync(founder, New, 2);
        Assert.Null(await founder.FindProblemAsync("model-at-risk"));
    }
}
