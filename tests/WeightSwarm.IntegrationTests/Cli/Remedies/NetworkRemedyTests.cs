using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with a node's role in its network.</summary>
public sealed class NetworkRemedyTests
{
    [RemedyFact("no-network")]
    [Trait("takes", "long")]
    public async Task NoNetwork_Join()
    {
        await using var rig = await RemedyRig.StartAsync();
        var newcomer = await rig.AddNodeAsync();
        rig.State = newcomer.State;
        var problem = await rig.WaitForAsync("no-network");

        await rig.RunAsync(problem.FindCommand("network join"), ("INVITE", await rig.Swarm.InviteAsync()));

        await rig.Swarm.WaitForPeersAsync(newcomer, 1);
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("no-backup")]
    public async Task NoBackup_BackUp()
    {
        await using var rig = await RemedyRig.StartAsync();
        var problem = await rig.WaitForAsync("no-backup");

        await rig.RunAsync(problem.Command, ("FOLDER", rig.Swarm.At()));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("no-donation")]
    [Trait("takes", "long")]
    public async Task NoDonation_Donate()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("no-donation");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("not-counted")]
    [Trait("takes", "long")]
    public async Task NotCounted_FounderApproves()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        await rig.Node.AskAsync("network", "set", "--approval", "on");
        await rig.Swarm.DonateAsync(1, "50MB");
        var waiting = await rig.WaitForAsync("members-wait");
        await rig.RunAsync(waiting.Command);
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("not-counted");

        rig.State = rig.Node.State;
        await rig.Node.AskAsync(problem.Remedy.Split('"')[1].Split(' ')[1..]);

        await rig.WaitUntilClearedAsync(waiting);
        rig.State = rig.Swarm[1].State;
        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[1]);
    }

    [RemedyFact("no-spare-node")]
    [Trait("takes", "long")]
    public async Task NoSpareNode_Invite()
    {
        await using var rig = await RemedyRig.StartAsync();
        var problem = await rig.WaitForAsync("no-spare-node");

        await AcceptInviteAsync(rig, await rig.RunAsync(problem.Command));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("model-at-risk")]
    [Trait("takes", "long")]
    public async Task ModelAtRisk_Invite()
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        var problem = await rig.WaitForAsync("model-at-risk");

        var guest = await AcceptInviteAsync(rig, await rig.RunAsync(problem.Command));

        await rig.AssertResolvedAsync(problem, holder: guest);
    }

    [RemedyFact("single-copy")]
    public async Task SingleCopy_AcknowledgeAndUndo()
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        var problem = await rig.WaitForAsync("model-at-risk");

        await rig.RunAsync(problem.FindCommand("acknowledge"));

        await rig.AssertResolvedAsync(problem);
        await rig.RunAsync((await rig.WaitForAsync("single-copy")).FindCommand("--undo"));
        await rig.WaitForAsync("model-at-risk");
    }

    [RemedyFact("few-copies")]
    [Trait("takes", "long")]
    public async Task FewCopies_AcknowledgeAndUndo_AndALossIsReportedAgain()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 5);
        await rig.Swarm.DonateAsync(1, "50MB");
        await rig.Swarm.WaitForCopiesAsync(rig.Node, RemedyRig.Model, 2);
        var problem = await rig.WaitForAsync("no-spare-node");

        await rig.RunAsync(problem.FindCommand("acknowledge"));
        await rig.RunAsync((await rig.WaitForAsync("few-copies")).FindCommand("--undo"));
        await rig.RunAsync((await rig.WaitForAsync("no-spare-node")).FindCommand("acknowledge"));

        await rig.Swarm.UntilAsync(async () => (await rig.Node.RunAsync("doctor")).ExitCode == 0, "no problems");
        await rig.AssertResolvedAsync(problem);
        await rig.WaitForAsync("model-at-risk");
        await rig.WaitForAsync("no-spare-node");
    }

    [RemedyFact("nobody-online")]
    [Trait("takes", "long")]
    public async Task NobodyOnline_JoinWithNewInvite()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        // Both get new ports, so neither can find the other.
        await Task.WhenAll(rig.Swarm.Nodes.Select(node => node.StopAsync()));
        await Task.WhenAll(rig.Swarm.Nodes.Select(node => node.RestartAsync()));
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("nobody-online");

        await rig.RunAsync(problem.Command);
        await rig.RunAsync(problem.FindCommand("network join"), ("INVITE", await rig.Swarm.InviteAsync()));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("shared-subnet")]
    [Trait("takes", "long")]
    public async Task SharedSubnet_CountEachNode()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        await rig.Node.AskAsync("network", "set", "--domains", "subnet");
        var member = rig.Swarm[1];
        await rig.Swarm.UntilAsync(
            async () => (await member.AskAsync("status")).GetProperty("network").GetProperty("domains").GetString()
                == "subnet", "the member to receive the rule");
        await rig.Swarm.DonateAsync(1, "50MB");
        var problem = await rig.WaitForAsync("shared-subnet");
        var health = ReportedProblem.ReadAll((await rig.Node.RunAsync("health")).Json);
        Assert.Equal(problem.Command, Assert.Single(health).Command);
        rig.State = member.State;
        Assert.Empty((await rig.WaitForAsync("shared-subnet")).Command);

        await rig.RunAsync(problem.Command);
        await rig.RunAsync(problem.FindCommand("--domains"));

        await rig.AssertResolvedAsync(problem, holder: member);
    }

    [RemedyFact("shared-subnet")]
    public async Task FriendsOnAVpn_KeepCopying_AndCountEachNode()
    {
        await using var friends = new FriendsNetwork();
        var (internet, swarm) = (friends.Internet, friends.Swarm);
        await internet.AddLinkedMachineAsync(NatInternet.Backbone, "first", "100.101.7");
        await internet.AddLinkedMachineAsync(NatInternet.Backbone, "second", "100.88.203");
        await friends.StartAsync(internet.GetDefaultDaemon("first"), internet.GetDefaultDaemon("second"));
        await swarm.DonateAsync(1, "50MB");
        await friends.AddModelAsync(0, mebibytes: 1);
        await friends.WaitUntilHeldAsync(1);

        RunResult health = null!;
        await swarm.UntilAsync(
            async () => (health = await friends[0].RunAsync("health")).Output
                .Contains("shared-subnet", StringComparison.Ordinal),
            "the founder to report shared-subnet");
        var problem = Assert.Single(ReportedProblem.ReadAll(health.Json), found => found.Name == "shared-subnet");
        Assert.Equal("critical", health.Json.GetProperty("models")[0].GetProperty("risk").GetString());
        var command = problem.FindCommand("--domains");
        await friends[0].AskAsync([.. command.Split(' ').SkipWhile(word => word != "network")]);

        foreach (var node in swarm.Nodes) await swarm.WaitForCopiesAsync(node, FriendsNetwork.Model, 2);
    }

    [RemedyFact("paused")]
    [Trait("takes", "long")]
    public async Task MonthlyCap_Raise()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        await rig.Swarm.DonateAsync(1, "50MB");
        await rig.Swarm.WaitUntilHeldAsync(rig.Swarm[1], RemedyRig.Model);
        await rig.Node.AskAsync("limits", "set", "--monthly", "1MB");
        var problem = await rig.WaitForAsync("paused");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[1]);
    }

    [RemedyFact("proposals-wait")]
    [Trait("takes", "long")]
    public async Task ProposalsWait_Accept()
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        var proposed = ModelFolder.Create(rig.Swarm.At("proposed"), seed: 2, shards: 1, 5000);
        await rig.Swarm.AddAsync(1, proposed, "org/proposed");
        var problem = await rig.WaitForAsync("proposals-wait");

        Assert.Contains("org/proposed", (await rig.RunAsync(problem.Command)).Output, StringComparison.Ordinal);
        await rig.RunAsync(problem.FindCommand("accept"));

        await rig.Node.AssertRestoresAsync("org/proposed", proposed);
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("paused")]
    public async Task Paused_Resume()
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("pause");
        var problem = await rig.WaitForAsync("paused");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("draining")]
    [Trait("takes", "long")]
    public async Task Draining_Cancel()
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("drain");
        var problem = await rig.WaitForAsync("draining");

        await rig.RunAsync(problem.FindCommand("drain cancel"));

        await rig.AssertResolvedAsync(problem);
    }

    /// <summary>Starts a node that joins with the printed invite and donates space.</summary>
    private static async Task<DaemonProcess> AcceptInviteAsync(RemedyRig rig, RunResult printed)
    {
        var guest = await rig.AddNodeAsync();
        await guest.AskAsync("network", "join", printed.Output.Split().MaxBy(word => word.Length)!);
        await guest.AskAsync("donate", "50MB", rig.Swarm.At("guest"));
        return guest;
    }
}
