using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>No change of the network rules drops a model, or undoes a rule that the founder has not seen.</summary>
public sealed class RuleChangeTests
{
    [Theory]
    [InlineData("add", "--scope", "lab/")]
    [InlineData("add", "--budget", "1KB")]
    [InlineData("remove")]
    public async Task RestrictingACurator_KeepsItsModels_EvenThoseThatTheFounderMissed(params string[] change)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var (founder, curator) = (swarm[0], swarm[1]);
        await founder.AskAsync("network", "curator", "add", curator.Id);
        await curator.WaitUntilCuratorAsync();
        await AddAsync(swarm, "seen", seed: 1);
        await swarm.WaitForCopiesAsync(founder, "org/seen", 1);
        await founder.StopAsync();
        await AddAsync(swarm, "missed", seed: 2);
        await curator.StopAsync();
        await founder.RestartAsync();

        var reply = await founder.AskAsync(["network", "curator", change[0], curator.Id, .. change[1..]]);
        Assert.Equal(1, reply.GetProperty("taken_over").GetInt32());
        Assert.Single(reply.GetProperty("notes").EnumerateArray());
        await founder.KillAsync();
        await founder.RestartAsync();
        await curator.RestartAsync();
        await founder.InviteAsync(curator);

        await swarm.UntilAsync(
            async () => (await curator.AskAsync("network", "curator", "list")).GetProperty("curators").EnumerateArray()
                .Select(one => one.GetProperty("models").GetInt32()).ToList() is [2] or [2, 0],
            "the change to take effect");
        Assert.Equal(["org/missed active", "org/seen active"], await curator.ListAsync("state"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task FounderThatIsBehind_ChangesRules_WithoutUndoingOthers(bool usesKeysRestore)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        var (founder, curator, stale) = (swarm[0], swarm[1], swarm[2]);
        // Both ids are on the same page of the member list.
        var (early, late) = (new string('a', 52), $"aaab{new string('a', 48)}");
        await stale.StopAsync();
        await founder.AskAsync("keys", "backup", swarm.At("backup"));
        await founder.StopAsync();
        (await RunResult.RunAsync("cp", ["-a", founder.State, swarm.At("snapshot")])).Succeeded();
        await founder.RestartAsync();
        await founder.InviteAsync(curator);
        await founder.AskAsync("network", "block", early);
        await founder.AskAsync("network", "set", "--approval", "on");
        await founder.AskAsync("network", "curator", "add", curator.Id);
        await curator.WaitUntilCuratorAsync();
        await AddAsync(swarm, "kept", seed: 1);
        await curator.StopAsync();
        await founder.KillAsync();
        Directory.Delete(founder.State, recursive: true);
        if (usesKeysRestore) await founder.AskAsync("keys", "restore", swarm.At("backup"));
        else Directory.Move(swarm.At("snapshot"), founder.State);
        await founder.RestartAsync();

        await founder.AskAsync("network", "set", "--copies", "4");
        await founder.AskAsync("network", "block", late);
        Assert.True(await HasBothChangesAsync(founder));
        DaemonProcess[] returning = usesKeysRestore ? [stale, curator] : [curator];
        foreach (var node in returning)
        {
            await node.RestartAsync();
            await founder.InviteAsync(node);
            await swarm.UntilAsync(() => HasBothChangesAsync(node), "the changes to arrive");
            await founder.AskAsync("network", "set", "--make-room", "off");
        }

        Assert.True((await GetRulesAsync(curator)).GetProperty("approval").GetBoolean());
        Assert.Contains(early, $"{await curator.AskAsync("network", "members")}", StringComparison.Ordinal);
        await swarm.UntilAsync(async () => await founder.ListAsync("state") is ["org/kept active"], "the model");

        async Task<bool> HasBothChangesAsync(DaemonProcess node) =>
            (await GetRulesAsync(node)).GetProperty("copies").GetInt32() == 4
            && $"{await node.AskAsync("network", "members")}".Contains(late, StringComparison.Ordinal);
    }

    private static async Task<JsonElement> GetRulesAsync(DaemonProcess node) =>
        (await node.AskAsync("network")).GetProperty("network");

    private static Task<JsonElement> AddAsync(Swarm swarm, string name, int seed) =>
        swarm.AddAsync(1, ModelFolder.Create(swarm.At(name), seed, shards: 1, 100_000), $"org/{name}");
}
