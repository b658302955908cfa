using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems that a container's volumes and variables cause.</summary>
public sealed class ContainerRemedyTests
{
    [RemedyFact("wrong-owner")]
    public async Task WrongOwner_StateVolume_ChownOnTheHost()
    {
        await using var container = new SimulatedContainer();
        File.SetUnixFileMode(container.State, (UnixFileMode)0b111_101_101);
        var problem = (await DiagnoseAsync(container)).Single(found => found.Name == "wrong-owner");
        Assert.Equal($"sudo chown -R {SimulatedContainer.User} FOLDER", problem.Command);
        (await container.FailToStartAsync()).Failed(1, "setup", "cannot be written", problem.Command);

        (await RunResult.RunAsync("chown", [.. problem.Command.Split(' ')[2..^1], container.State])).Succeeded();

        await container.StartAsync();
        Assert.DoesNotContain(await DiagnoseAsync(container), found => found.Name == problem.Name);
    }

    [RemedyTheory("not-on-volume"), EachSurface]
    [Trait("takes", "long")]
    public async Task NotOnVolume_Donation_TakeItBack(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync(copies: 2);
        await using var container = new SimulatedContainer();
        var anonymous = container.CreateFolder("anonymous");
        container.Volumes[anonymous] = container.CreateFolder(new string('a', 64), "_data");
        container.Variables["WEIGHTSWARM_INVITE"] = await rig.Swarm.InviteAsync();
        container.Variables["WEIGHTSWARM_DONATE"] = $"{anonymous}=50MB";
        // Versions without the check accepted such a folder.
        container.Variables["WEIGHTSWARM_CONTAINER"] = "";
        await container.StartAsync();
        await rig.Swarm.WaitUntilHeldAsync(container.Node, RemedyRig.Model);
        await rig.Node.KillAsync();
        container.Variables["WEIGHTSWARM_CONTAINER"] = "1";
        await container.StartAsync();
        rig.State = container.State;
        var problem = await rig.WaitForAsync("not-on-volume");
        Assert.Equal(anonymous, problem.About);
        (await container.Node.RunAsync("donate", "60MB", anonymous)).Failed(5, "not-on-volume", "anonymous volume");

        await container.Node.AskAsync("donate", "50MB", container.Data);
        await rig.ApplyAsync(surface, problem, RemedyActionKind.StopDonating);

        await rig.WaitUntilClearedAsync(problem);
        container.Volumes.Remove(anonymous);
        await container.StartAsync();
        await rig.Swarm.WaitUntilHeldAsync(container.Node, RemedyRig.Model);
        var restored = Path.Combine(container.CreateFolder("restored"), "model");
        (await container.ExecAsync("restore", RemedyRig.Model, restored)).Succeeded();
        ModelFolder.AssertSame(rig.Original, restored);
    }

    [RemedyFact("behind-proxy")]
    public async Task BehindProxy_UseTheHostsNetwork()
    {
        await using var sites = new NatSites();
        // The home's router stands in for the container's host, and lends its own address to callers.
        var (bridged, host) = (await sites.Internet.AddHomeAsync(0), NatInternet.GetRouter(0));
        await sites.Internet.ForwardAsync(0, outside: 6890, inside: 6890);
        await sites.Internet.RunAsync(host, "nft add rule ip home out masquerade");
        var container = await sites.StartAsync(InContainer(bridged));
        var friend = await sites.StartAsync(await sites.Internet.AddHomeAsync(1));
        var invite = await NatSites.CreateNetworkAsync(container);
        await NatSites.JoinAsync(friend, invite, "--at", NatInternet.GetPublicAddress(0));
        await sites.UntilAsync(IsReportedAsync, "behind-proxy");

        await container.KillAsync();
        await container.RestartAsync(InContainer(await sites.Internet.AddServerAsync(2)));
        await NatSites.JoinAsync(friend, invite, "--at", NatInternet.GetPublicAddress(2));
        await sites.WaitForPeersAsync(container, 1);
        Assert.False(await IsReportedAsync());

        static DaemonStart InContainer(DaemonStart start) =>
            start with { Wrapper = [.. start.Wrapper, "env", "WEIGHTSWARM_CONTAINER=1"] };

        async Task<bool> IsReportedAsync() =>
            ReportedProblem.ReadAll(await container.AskAsync("status")).Any(found => found.Name == "behind-proxy");
    }

    [RemedyTheory("invite-not-used"), EachSurface]
    [Trait("takes", "long")]
    public async Task InviteNotUsed_OtherNetwork_Join(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        await using var other = await Swarm.StartAsync(nodes: 1);
        var invite = await other.InviteAsync();
        await rig.RestartAsync(
            start: rig.Start with { Wrapper = [.. rig.Start.Wrapper, "env", $"WEIGHTSWARM_INVITE={invite}"] });
        var problem = await rig.WaitForAsync("invite-not-used");
        await rig.Swarm.WaitUntilHeldAsync(rig.Node, RemedyRig.Model);

        // Without a terminal, --yes answers the question whether to leave.
        if (surface == Surface.Terminal) await rig.RunAsync($"{problem.Command} --yes", ("INVITE", invite));
        else
        {
            var page = await rig.Browser.PressAsync(problem, RemedyActionKind.ChangeNetwork);
            var preview = await page.PressAsync("^Join$", ("invite", invite));
            await rig.Browser.AssertStillShownAsync(problem);
            (await preview.ConfirmAsync()).Succeeded();
        }

        await rig.WaitUntilClearedAsync(problem);
        await other.WaitForPeersAsync(other[0], 1);
    }

    private static async Task<IReadOnlyList<ReportedProblem>> DiagnoseAsync(SimulatedContainer container) =>
        ReportedProblem.ReadAll((await container.ExecAsync("doctor")).Json);
}
