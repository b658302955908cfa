using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedy for a machine that has left its home.</summary>
public sealed class HomeRemedyTests
{
    [RemedyTheory("shared-home"), EachSurface]
    public async Task MovedNas_CountsWithItsFormerHome_UntilItIsSeparated(Surface surface)
    {
        await using var friends = new FriendsNetwork();
        var (internet, swarm) = (friends.Internet, friends.Swarm);
        var (server, desktop) = (await internet.AddServerAsync(0), await internet.AddHomeAsync(1));
        var nas = await AddToLanAsync(internet, site: 1);
        await friends.StartAsync(server, desktop, nas);
        await swarm.DonateAsync(2, "50MB");
        await friends.AddModelAsync(1, mebibytes: 1);
        await friends[2].AskAsync("pin", FriendsNetwork.Model);
        await friends.WaitUntilHeldAsync(2);

        await friends[2].StopAsync();
        await friends[2].RestartAsync(await internet.AddHomeAsync(2));
        await swarm.UntilAsync(
            async () => NatSites.GetStrings(await friends[0].AskAsync("network", "members"), "notes").Count == 1,
            "the founder to see the move");
        var health = await Swarm.GetHealthAsync(friends[0], FriendsNetwork.Model);
        Assert.Equal(1, health.GetProperty("copies").GetProperty("counted").GetInt32());

        ReportedProblem? note = null;
        await swarm.UntilAsync(async () => (note = await FindNoteAsync()) is not null, "the note");
        if (surface == Surface.Terminal)
            await friends[2].AskAsync([.. note!.Command.Split(' ').SkipWhile(word => word != "network")]);
        else
        {
            using var browser = new OwnerBrowser(
                swarm, friends[2].State, internet.GetNamespace(NatInternet.GetHost(2)));
            await browser.PressAsync(note!, RemedyActionKind.Separate);
        }

        foreach (var node in swarm.Nodes) await swarm.WaitForCopiesAsync(node, FriendsNetwork.Model, 2);
        Assert.Null(await FindNoteAsync());

        async Task<ReportedProblem?> FindNoteAsync() => ReportedProblem
            .ReadAll((await friends[2].RunAsync("doctor")).Json).SingleOrDefault(found => found.Name == "shared-home");
    }

    private static async Task<DaemonStart> AddToLanAsync(NatInternet internet, int site)
    {
        var host = NatInternet.GetHost(site);
        await internet.AddMachineAsync("nas");
        await internet.RunAsync(NatInternet.GetRouter(site), $"""
            ip addr flush dev {host}
            ip link add name lan type bridge; ip addr add 192.168.1.1/24 dev lan; ip link set lan up
            ip link add name nas type veth peer name wan netns {internet.GetNamespace("nas")}
            ip link set {host} master lan; ip link set nas master lan up
            """);
        await internet.RunAsync(
            "nas", "ip addr add 192.168.1.3/24 dev wan; ip link set wan up; ip route add default via 192.168.1.1");
        return internet.GetDefaultDaemon("nas");
    }
}
