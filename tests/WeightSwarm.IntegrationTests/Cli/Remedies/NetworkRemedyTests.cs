using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with a node's role in its network.</summary>
public sealed class NetworkRemedyTests
{
    [RemedyTheory("no-network"), EachSurface]
    [Trait("takes", "long")]
    public async Task NoNetwork_Join(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var newcomer = await rig.AddNodeAsync();
        rig.State = newcomer.State;
        var problem = await rig.WaitForAsync("no-network");

        if (surface == Surface.Terminal)
            await rig.RunAsync(problem.FindCommand("network join"), ("INVITE", await rig.Swarm.InviteAsync()));
        else
        {
            var page = await rig.Browser.OpenOverviewAsync();
            (await page.PressAsync("^Join$", ("invite", await rig.Swarm.InviteAsync()))).Succeeded();
        }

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

    [RemedyTheory("no-donation"), EachSurface]
    [Trait("takes", "long")]
    public async Task NoDonation_Donate(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("no-donation");

        if (surface == Surface.Terminal) await rig.RunAsync(problem.Command);
        else
        {
            var page = await rig.Browser.PressAsync(problem, RemedyActionKind.Donate);
            var folder = page.Find("name", "path")!.Value;
            (await page.ConfirmAsync(("path", folder), ("size", "50MB"))).Succeeded();
        }

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("members-wait"), EachSurface]
    public async Task WaitingFriend_IsNamedInsteadOfAnInvite_UntilApproved(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        await rig.Node.AskAsync("network", "set", "--approval", "on");
        var friend = await rig.AddNodeAsync();
        await friend.AskAsync("labels", "set", "--name", "attic");
        await rig.Swarm.DonateAsync(1, "50MB");
        await rig.Node.InviteAsync(friend);
        IReadOnlyList<ReportedProblem> problems = [];
        await rig.Swarm.UntilAsync(
            async () =>
            {
                problems = await rig.DiagnoseAsync();
                // Under load the friend may seem to be offline for a moment, which has another remedy.
                return Find("nobody-online") is null && Find("model-at-risk") is not null
                    && Find("members-wait")?.Text.Contains("attic", StringComparison.Ordinal) == true;
            },
            "the problem to name the friend");
        var problem = Find("members-wait")!;
        Assert.Equal(problem.Command, Find("model-at-risk")!.Command);
        Assert.All(problems, found => Assert.DoesNotMatch(" invite`", found.Remedy));

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Approve);

        await rig.AssertResolvedAsync(problem, holder: friend);

        ReportedProblem? Find(string name) => problems.FirstOrDefault(one => one.Name == name);
    }

    [RemedyTheory("not-counted"), EachSurface]
    [Trait("takes", "long")]
    public async Task NotCounted_FounderApproves(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        await rig.Node.AskAsync("network", "set", "--approval", "on");
        await rig.Swarm.DonateAsync(1, "50MB");
        var waiting = await rig.WaitForAsync("members-wait");
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("not-counted");

        rig.State = rig.Node.State;
        if (surface == Surface.Terminal) await rig.Node.AskAsync(problem.Remedy.Split('"')[1].Split(' ')[1..]);
        else await rig.Browser.PressAsync(waiting, RemedyActionKind.Approve);

        await rig.WaitUntilClearedAsync(waiting);
        rig.State = rig.Swarm[1].State;
        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[1]);
    }

    [RemedyTheory("no-spare-node"), EachSurface]
    [Trait("takes", "long")]
    public async Task NoSpareNode_Invite(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var problem = await rig.WaitForAsync("no-spare-node");

        await AcceptInviteAsync(rig, surface, problem);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("model-at-risk"), EachSurface]
    [Trait("takes", "long")]
    public async Task ModelAtRisk_Invite(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        var problem = await rig.WaitForAsync("model-at-risk");

        var guest = await AcceptInviteAsync(rig, surface, problem);

        await rig.AssertResolvedAsync(problem, holder: guest);
    }

    [RemedyTheory("single-copy"), EachSurface]
    public async Task OnlyFriendLeaves_IsNamedAlsoAfterARestart_UntilAcknowledged(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 5);
        var problem = await LetLastNodeLeaveAsync(rig);
        await rig.RestartAsync();
        Assert.Equal(problem.Text, (await rig.WaitForAsync("no-spare-node")).Text);

        await rig.ApplyAsync(surface, problem, RemedyActionKind.AcceptSingleCopy, problem.FindCommand("acknowledge"));

        await rig.AssertResolvedAsync(problem);
        var note = await rig.WaitForAsync("single-copy");
        await rig.ApplyAsync(surface, note, RemedyActionKind.AcceptSingleCopy, note.FindCommand("--undo"));
        await rig.WaitForAsync("model-at-risk");
    }

    [RemedyTheory("few-copies"), EachSurface]
    [Trait("takes", "long")]
    public async Task FewCopies_AcknowledgeAndUndo_AndALossIsReportedAgain(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 3, copies: 5);
        var problem = await LetLastNodeLeaveAsync(rig);

        await rig.ApplyAsync(surface, problem, RemedyActionKind.AcceptFewCopies, problem.FindCommand("acknowledge"));
        var note = await rig.WaitForAsync("few-copies");
        await rig.ApplyAsync(surface, note, RemedyActionKind.AcceptFewCopies, note.FindCommand("--undo"));
        problem = await rig.WaitForAsync("no-spare-node");
        await rig.ApplyAsync(surface, problem, RemedyActionKind.AcceptFewCopies, problem.FindCommand("acknowledge"));

        await rig.Swarm.UntilAsync(async () => (await rig.Node.RunAsync("doctor")).ExitCode == 0, "no problems");
        await rig.AssertResolvedAsync(problem);
        await rig.WaitForAsync("model-at-risk");
        await rig.WaitForAsync("no-spare-node");
    }

    [RemedyTheory("target-low"), EachSurface]
    [Trait("takes", "long")]
    public async Task TargetLow_Raise(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 1);
        await rig.Swarm.DonateAsync(1, "50MB");
        var note = await rig.WaitForAsync("target-low");

        if (surface == Surface.Terminal) await rig.RunAsync(note.Command);
        else
        {
            var page = await rig.Browser.PressAsync(note, RemedyActionKind.SetTarget);
            (await page.PressAsync("^Set the target$", ("copies", "2"))).Succeeded();
        }

        await rig.AssertResolvedAsync(note, holder: rig.Swarm[1]);
    }

    [RemedyTheory("nobody-online"), EachSurface]
    [Trait("takes", "long")]
    public async Task NobodyOnline_JoinWithNewInvite(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        // Both get new ports, so neither can find the other. The member stops first, and so gets no stop notice.
        await rig.Swarm[1].StopAsync();
        await rig.Swarm[0].StopAsync();
        await Task.WhenAll(rig.Swarm.Nodes.Select(node => node.RestartAsync()));
        rig.State = rig.Swarm[1].State;
        var problem = await rig.WaitForAsync("nobody-online");

        await rig.RunAsync(problem.Command);
        if (surface == Surface.Terminal)
            await rig.RunAsync(problem.FindCommand("network join"), ("INVITE", await rig.Swarm.InviteAsync()));
        else
        {
            var page = await rig.Browser.PressAsync(problem, RemedyActionKind.ChangeNetwork);
            (await page.PressAsync("^Join$", ("invite", await rig.Swarm.InviteAsync()))).Succeeded();
        }

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("shared-subnet"), EachSurface]
    [Trait("takes", "long")]
    public async Task SharedSubnet_CountEachNode(Surface surface)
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
        Assert.DoesNotMatch("--domains node`", (await rig.WaitForAsync("shared-subnet")).Remedy);

        rig.State = rig.Node.State;
        await rig.ApplyAsync(surface, problem, RemedyActionKind.ShowMembers);
        await rig.ApplyAsync(surface, problem, RemedyActionKind.CountEachNode, problem.FindCommand("--domains"));
        rig.State = member.State;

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

    [RemedyTheory("paused"), EachSurface]
    public async Task MonthlyCap_Raise(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2, copies: 2);
        await rig.Swarm.DonateAsync(1, "50MB");
        await rig.Swarm.WaitUntilHeldAsync(rig.Swarm[1], RemedyRig.Model);
        await rig.Node.AskAsync("limits", "set", "--monthly", "1MB");
        var problem = await rig.WaitForAsync("paused");

        if (surface == Surface.Terminal) await rig.RunAsync(problem.Command);
        else
        {
            var page = await rig.Browser.PressAsync(problem, RemedyActionKind.ShowLimits);
            (await page.PressAsync("^Save$", ("monthly", "1 TB"))).Succeeded();
        }

        await rig.AssertResolvedAsync(problem, holder: rig.Swarm[1]);
    }

    [RemedyTheory("proposals-wait"), EachSurface]
    [Trait("takes", "long")]
    public async Task ProposalsWait_Accept(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(nodes: 2);
        var proposed = ModelFolder.Create(rig.Swarm.At("proposed"), seed: 2, shards: 1, 5000);
        await rig.Swarm.AddAsync(1, proposed, "org/proposed");
        var problem = await rig.WaitForAsync("proposals-wait");

        Assert.Contains("org/proposed", (await rig.RunAsync(problem.Command)).Output, StringComparison.Ordinal);
        if (surface == Surface.Terminal) await rig.RunAsync(problem.FindCommand("accept"));
        else
        {
            var list = await rig.Browser.PressAsync(problem, RemedyActionKind.ShowProposals);
            var review = await list.PressAsync("^Review$");
            await rig.Browser.AssertStillShownAsync(problem);
            (await review.PressAsync("^Accept$")).Succeeded();
        }

        await rig.Node.AssertRestoresAsync("org/proposed", proposed);
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("paused"), EachSurface]
    public async Task Paused_Resume(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("pause");
        var problem = await rig.WaitForAsync("paused");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.Resume);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("draining"), EachSurface]
    [Trait("takes", "long")]
    public async Task Draining_Cancel(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.AskAsync("drain");
        var problem = await rig.WaitForAsync("draining");

        await rig.ApplyAsync(surface, problem, RemedyActionKind.CancelHandover, problem.FindCommand("drain cancel"));

        await rig.AssertResolvedAsync(problem);
    }

    /// <summary>Gives every node a copy, lets the last one leave, and returns the problem that names it.</summary>
    private static async Task<ReportedProblem> LetLastNodeLeaveAsync(RemedyRig rig)
    {
        var (count, friend) = (rig.Swarm.Nodes.Count, rig.Swarm.Nodes[^1]);
        await friend.AskAsync("labels", "set", "--name", "garage");
        for (var node = 1; node < count; node++) await rig.Swarm.DonateAsync(node, "50MB");
        await rig.Swarm.WaitForCopiesAsync(rig.Node, RemedyRig.Model, count);
        await rig.Swarm.UntilAsync(
            async () => (await rig.Node.RunAsync("peers")).Output.Contains("garage", StringComparison.Ordinal)
                && (await rig.Node.RunAsync("doctor")).ExitCode == 0,
            "the friend's name to arrive, and no problem");

        await friend.AskAsync("network", "leave", "--yes");

        ReportedProblem? problem = null;
        await rig.Swarm.UntilAsync(
            async () => (problem = await rig.WaitForAsync("no-spare-node")).Text
                .EndsWith("has left the network", StringComparison.Ordinal),
            "the founder to report the departure");
        Assert.Contains("garage", problem!.Text, StringComparison.Ordinal);
        return problem;
    }

    /// <summary>Starts a node that joins with the remedy's invite and donates space.</summary>
    private static async Task<DaemonProcess> AcceptInviteAsync(RemedyRig rig, Surface surface, ReportedProblem problem)
    {
        var invite = surface == Surface.Terminal
            ? (await rig.RunAsync(problem.Command)).Output.Split().MaxBy(word => word.Length)!
            : (await rig.Browser.PressAsync(problem, RemedyActionKind.Invite)).Find("class", "invite")!.Text;
        var guest = await rig.AddNodeAsync();
        await guest.AskAsync("network", "join", invite);
        await guest.AskAsync("donate", "50MB", rig.Swarm.At("guest"));
        return guest;
    }
}
