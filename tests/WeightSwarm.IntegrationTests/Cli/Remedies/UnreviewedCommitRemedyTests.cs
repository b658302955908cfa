using WeightSwarm.IntegrationTests.Node.Upgrades;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedy for the earlier commits that version 0.6 published without review.</summary>
public sealed class UnreviewedCommitRemedyTests
{
    private const string Problem = "commits-unreviewed", Home = "home";

    [RemedyTheory(Problem), EachSurface]
    public async Task CommitsFromVersion06_StayUntilTheCuratorWithdrawsThem(Surface surface)
    {
        using var old = new Version06State();
        await using var swarm = new Swarm();
        await using var network = new NetworkNamespaces();
        await network.AddMachineAsync(Home);
        var start = new DaemonStart { Wrapper = network.GetWrapper(Home) };
        await using var node = await DaemonProcess.StartAsync(old.State, start);
        await Version06State.WaitUntilHeldAsync(node);
        ReportedProblem? problem = null;
        await swarm.UntilAsync(async () => (problem = await FindProblemAsync(node)) is not null, "the problem");
        Assert.Equal(old.Unreviewed, await ListUnreviewedAsync(node));
        var reasons = (await node.RunAsync("withdraw", "--unreviewed", "--dry-run")).Output;
        Assert.Contains("survey.csv", reasons, StringComparison.Ordinal);
        Assert.Contains("it came from http://127.0.0.1:", reasons, StringComparison.Ordinal);

        // The jobs show which hub the owner chose, and last only a week.
        await node.StopAsync();
        Directory.Delete(Path.Combine(old.State, "jobs"), recursive: true);
        await node.RestartAsync(start);
        await Version06State.WaitUntilHeldAsync(node);
        Assert.Equal(old.Unreviewed, await ListUnreviewedAsync(node));
        await old.AssertRestoresAsync(old.Unreviewed);

        using var browser = new OwnerBrowser(swarm, old.State, network.GetNamespace(Home));
        if (surface == Surface.Browser) await browser.PressAsync(problem!, RemedyActionKind.Withdraw);
        else await node.AskAsync([.. problem!.Command.Split(' ').SkipWhile(word => word != "withdraw")]);

        await swarm.UntilAsync(async () => await FindProblemAsync(node) is null, "the problem to clear");
        foreach (var commit in old.Unreviewed) Assert.Equal(3, (await node.RunAsync("show", commit)).ExitCode);
        await old.AssertRestoresAsync(old.Commits.Except(old.Unreviewed));

        await node.AskAsync("network", "offer", old.Unreviewed[1]);
        await old.AssertRestoresAsync([old.Unreviewed[1]]);
        Assert.Empty(await ListUnreviewedAsync(node));
    }

    private static async Task<ReportedProblem?> FindProblemAsync(DaemonProcess node) =>
        ReportedProblem.ReadAll((await node.RunAsync("doctor")).Json).FirstOrDefault(one => one.Name == Problem);

    private static async Task<List<string>> ListUnreviewedAsync(DaemonProcess node) =>
    [
        .. (await node.AskAsync("withdraw", "--unreviewed", "--dry-run")).GetProperty("commits").EnumerateArray()
            .Select(one => $"{one.GetProperty("name")}@{one.GetProperty("revision")}").Order(StringComparer.Ordinal),
    ];
}
