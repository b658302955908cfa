using System.Text.Json;
using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Catalogue;

/// <summary>A network carries on with a founder's key that was passed to a member.</summary>
public sealed class FounderSuccessionTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task ThreeYearsLater_MemberImportsTheKey_ApprovesANewcomer_AndRelistsASplitModel()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, start: calendar.Start);
        var (founder, heir, member, file) = (swarm[0], swarm[1], swarm[2], swarm.At("founder.key"));
        await founder.AskAsync("network", "approve", heir.Id, member.Id);
        await founder.AskAsync("network", "set", "--approval", "on");
        var original = swarm.At("model");
        ModelFolder.Write(original, "weights.bin", 4 * ModelFolder.MiB, seed: 1);
        foreach (var node in new[] { 1, 2 }) await swarm.DonateAsync(node, "2700kB");
        await swarm.AddAsync(0, original, Model);
        await swarm.WaitForCopiesAsync(founder, Model, 2);
        await founder.AskAsync("keys", "backup", file, "--founder");
        await founder.KillAsync();
        Assert.Null(await heir.FindProblemAsync("founder-absent"));

        await calendar.RestartOnAsync(1100, heir, member);
        var note = await swarm.WaitForProblemAsync(heir, "founder-absent", "note");
        Assert.DoesNotContain("successor", $"{note}", StringComparison.Ordinal);
        await swarm.AddNodesAsync(1, calendar.Start);
        var newcomer = swarm[3];
        await heir.InviteAsync(newcomer);
        await swarm.WaitForProblemAsync(newcomer, "founder-absent", "attention");
        var problem = await swarm.WaitForProblemAsync(heir, "founder-absent", "attention");
        Assert.Contains("copies until each of them has joined", $"{problem}", StringComparison.Ordinal);

        var restore = problem.GetProperty("command").GetString()!.Replace("FILE", file).Split(' ')[1..];
        var imported = (await CommandLineUnderTest.RunAsync(["--json", .. restore])).Succeeded().Json;
        Assert.Equal(heir.Id, imported.GetProperty("node_id").GetString());
        await WaitForKeyAsync(heir);
        await heir.AskAsync("network", "approve", newcomer.Id);
        await WaitForApprovalAsync(swarm, member, newcomer);
        await WaitForApprovalAsync(swarm, member, founder);
        await swarm.UntilAsync(async () => await member.FindProblemAsync("founder-absent") is null, "a founder");

        await heir.AskAsync("withdraw", Model);
        await swarm.WaitForProblemAsync(member, "models-withdrawn", "attention");
        await heir.AskAsync("network", "offer", Model);
        await swarm.UntilAsync(async () => await member.FindProblemAsync("models-withdrawn") is null, "the entry");
        await swarm.WaitForCopyCountAsync(newcomer, Model, 1);
        await newcomer.AssertRestoresAsync(Model, original);
        foreach (var node in new[] { heir, member })
        {
            Assert.Equal(2, await Swarm.CountSlicesAsync(node));
            Assert.Equal(0, await node.GetReceivedBytesAsync());
        }
    }

    [Fact]
    public async Task ImportedKey_SignsNothingUntilCaughtUp_AndThePreviousNodeStillCounts()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var (founder, heir, file) = (swarm[0], swarm[1], swarm.At("founder.key"));
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 5000), Model);
        await swarm.WaitForCopyCountAsync(heir, Model, 1);
        await heir.StopAsync();
        await founder.AskAsync("network", "set", "--approval", "on");
        await founder.StopAsync();
        await founder.AskAsync("keys", "backup", file, "--founder");

        await heir.AskAsync("keys", "restore", file);
        await heir.RestartAsync();
        var waiting = await swarm.WaitForProblemAsync(heir, "key-waiting", "note");
        Assert.DoesNotContain("successor", $"{waiting}", StringComparison.Ordinal);
        foreach (var command in new[] { "network set --copies 2", $"withdraw {Model}", $"network approve {heir.Id}" })
            await AssertRefusedAsync(heir, "caught up", command.Split(' '));

        await founder.RestartAsync();
        await founder.InviteAsync(heir);
        await WaitForKeyAsync(heir);
        await heir.AskAsync("network", "set", "--copies", "2");
        await WaitForCopiesRuleAsync(swarm, founder, 2);
        Assert.True((await GetRulesAsync(founder)).GetProperty("approval").GetBoolean());
        await WaitForApprovalAsync(swarm, heir, founder);
        await swarm.WaitForCopyCountAsync(heir, Model, 1);

        await heir.AskAsync("withdraw", Model);
        await swarm.WaitForProblemAsync(founder, "models-withdrawn", "attention");
    }

    [Fact]
    public async Task TwoHeirs_TheLaterChangeStays()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1);
        await swarm[0].AskAsync("keys", "backup", swarm.At(), "--founder");
        await swarm[0].KillAsync();
        DaemonProcess[] heirs = [swarm[1], swarm[2]];
        await heirs[0].InviteAsync(heirs[1]);
        await Task.WhenAll(heirs.Select(heir => heir.AskAsync("keys", "restore", swarm.At())));
        await Task.WhenAll(heirs.Select(WaitForKeyAsync));

        await heirs[0].AskAsync("network", "set", "--copies", "2");
        await WaitForCopiesRuleAsync(swarm, heirs[1], 2);
        var changed = TimeProvider.System.GetUtcNow();
        await swarm.UntilAsync(
            () => Task.FromResult(TimeProvider.System.GetUtcNow() > changed.AddSeconds(2)), "a clearly later time");
        await heirs[1].AskAsync("network", "set", "--copies", "3");
        await WaitForCopiesRuleAsync(swarm, heirs[0], 3);

        // Any change applies the pending ones again.
        await heirs[0].AskAsync("network", "set", "--make-room", "on");
        Assert.Equal(3, (await GetRulesAsync(heirs[0])).GetProperty("copies").GetInt32());
    }

    [Fact]
    public async Task KeyFile_HasOnlyThatKey_ReplacesNoBackup_AndMovesNoNode()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.AddNodesAsync(1);
        var (founder, stranger, file, backup) = (swarm[0], swarm[1], swarm.At("founder.key"), swarm.At("node.key"));
        await founder.AskAsync("network", "create", "second", "--from-current", "--yes");
        await founder.AskAsync("keys", "backup", backup);
        await founder.AskAsync("keys", "backup", file, "--founder");
        await founder.AskAsync("keys", "backup", file, "--founder");

        var text = await File.ReadAllTextAsync(file);
        Assert.Equal(2, text.Split("BEGIN").Length);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        await AssertRefusedAsync(founder, "was kept", "keys", "backup", backup, "--founder");
        await AssertRefusedAsync(founder, "was kept", "keys", "backup", file);
        await AssertRefusedAsync(stranger, "is in none", "keys", "restore", file, "--replace");
        await stranger.AskAsync("network", "create", "other");
        await AssertRefusedAsync(stranger, "another network", "keys", "restore", file, "--replace");
        await stranger.AskAsync("network", "join", await founder.GetInviteAsync(), "--yes");
        await AssertRefusedAsync(stranger, "does not hold", "keys", "backup", swarm.At("none.key"), "--founder");
        await File.WriteAllTextAsync(file, text[..^40]);
        await AssertRefusedAsync(stranger, "damaged", "keys", "restore", file);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task AbsentFounder_NeedsAttentionAfter30Days_OnlyIfNoCuratorCanAct()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 1, start: calendar.Start);
        var (curator, member) = (swarm[1], swarm[2]);
        await swarm[0].AskAsync("network", "curator", "add", curator.Id, "--scope", "org/");
        await curator.WaitUntilCuratorAsync();
        await swarm[0].KillAsync();

        await calendar.RestartOnAsync(29, curator, member);
        await swarm.AddAsync(2, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, 5000), Model);
        Assert.Null(await member.FindProblemAsync("founder-absent"));

        await calendar.RestartOnAsync(31, curator, member);
        await swarm.WaitForProblemAsync(member, "founder-absent", "note");
        await swarm.AddAsync(2, ModelFolder.Create(swarm.At("other"), seed: 2, shards: 1, 5000), "lab/other");
        var problem = await swarm.WaitForProblemAsync(member, "founder-absent", "attention");
        Assert.EndsWith("accept lab/other", problem.GetProperty("text").GetString(), StringComparison.Ordinal);
    }

    private static async Task AssertRefusedAsync(DaemonProcess node, string reason, params string[] command)
    {
        var result = await node.RunAsync(command);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(reason, result.ToString(), StringComparison.Ordinal);
    }

    private static Task WaitForKeyAsync(DaemonProcess node) => node.WaitForLogAsync("uses the imported founder's key");

    private static async Task<JsonElement> GetRulesAsync(DaemonProcess node) =>
        (await node.AskAsync("network", "show")).GetProperty("network");

    private static Task WaitForCopiesRuleAsync(Swarm swarm, DaemonProcess node, int copies) => swarm.UntilAsync(
        async () => (await GetRulesAsync(node)).GetProperty("copies").GetInt32() == copies, $"a target of {copies}");

    private static Task WaitForApprovalAsync(Swarm swarm, DaemonProcess observer, DaemonProcess node) =>
        swarm.UntilAsync(
            async () => (await observer.AskAsync("network", "members")).GetProperty("members").EnumerateArray().Any(
                one => one.GetProperty("node_id").GetString() == node.Id && one.GetProperty("approved").GetBoolean()),
            $"the approval of {node.Id}");
}
