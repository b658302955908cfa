using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>The link to a published site works as an invite.</summary>
public sealed class SiteLinkTests
{
    [NamespaceFact]
    public async Task VolunteerBehindNat_WhoPastesTheLinkAndASize_SeesTheArchiveAndHoldsCopies()
    {
        await using var sites = new NatSites();
        var server = await sites.Internet.AddServerAsync(0);
        var organiser = await sites.StartAsync(server);
        var volunteer = await sites.StartAsync(await sites.Internet.AddHomeAsync(1));
        await NatSites.CreateNetworkAsync(organiser);
        var original = await sites.AddModelAsync(organiser);
        var (folder, url) = (sites.Work.At("site"), $"http://{NatInternet.GetPublicAddress(0)}:8000/");
        var link = (await organiser.AskAsync("publish", folder, "--url", url, "--invite")).GetProperty("link");
        string[] serve = [.. server.Wrapper, "/usr/bin/python3", "-um", "http.server", "-d", folder];
        await using var web = ExternalProgram.Start(serve[0], serve[1..]);
        await web.WaitForLineAsync("Serving HTTP");

        // With --folder, the questions do not depend on the disks of the machine that runs the test.
        var setup = (await CommandLineUnderTest.RunAsync(
            ["--state", volunteer.State, "setup", "--folder", sites.Work.At("donation")],
            answers: $"{link}\n\n100MB\n")).Succeeded();

        var beforeTheSize = setup.Error[..setup.Error.IndexOf("Size to donate", StringComparison.Ordinal)];
        Assert.Matches(@"Network: +test, public\nModels: +1 model, 2\.1 MB: org/model\n", beforeTheSize);
        Assert.Matches(@"Licences: +MIT \(1\)\nNeeds: +2\.1 MB more space", beforeTheSize);
        Assert.Contains("models that need another copy, up to 100 MB", setup.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("add a model", setup.Output, StringComparison.Ordinal);
        await sites.WaitForCopiesAsync(volunteer, 2);
        await organiser.KillAsync();
        await volunteer.AskAsync("restore", NatSites.Model, sites.Work.At("restored"));
        ModelFolder.AssertSame(original, sites.Work.At("restored"));
    }

    [Fact]
    public async Task Link_IsRefused_WithoutItsKey_AnInvite_OrAValidSignature()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2);
        await swarm.AddNodesAsync(1);
        await using var site = await MirroredSite.StartAsync();
        var link = await PublishAsync(swarm, site);
        Task<RunResult> JoinAsync(string text) => swarm[1].RunAsync("network", "join", text);

        (await JoinAsync(link)).Failed(2, "bad-invite", "lists no invite", $"weightswarm follow '{link}'");
        await PublishAsync(swarm, site, "--invite");
        (await JoinAsync(site.Url)).Failed(2, "bad-invite", "has no key", "#key=");
        var other = new NetworkId(Hash256.Compute("other"u8));
        Assert.Equal("wrong-site-key", (await JoinAsync($"{site.Url}#key={other}")).ErrorCode);

        var catalogue = swarm.At("site", SiteLayout.Catalogue);
        var signed = await File.ReadAllTextAsync(catalogue);
        var forged = signed.Replace(
            await swarm.InviteAsync(), $"{new NetworkInvite(other, [])}", StringComparison.Ordinal);
        Assert.NotEqual(signed, forged);
        await File.WriteAllTextAsync(catalogue, forged);
        site.Serve(swarm.At("site"));
        Assert.Contains("changed after it was signed", (await JoinAsync(link)).ErrorMessage, StringComparison.Ordinal);
        Assert.Equal("no-network", (await swarm[1].RunAsync("network", "show")).ErrorCode);

        await File.WriteAllTextAsync(catalogue, signed);
        site.Serve(swarm.At("site"));
        await swarm[1].AskAsync("setup", "--create", "own", "--donate", "none");
        (await swarm[1].RunAsync("setup", "--invite", link, "--yes"))
            .Failed(5, "has-network", $"weightswarm network join '{link}'");
        await swarm[1].AskAsync("network", "join", link, "--yes");
        await swarm.WaitForPeersAsync(swarm[1], 1);
    }

    [Fact]
    public async Task LinkInTheVariable_WaitsForTheSite_WhichAMemberNoLongerNeeds()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2);
        await using var site = await MirroredSite.StartAsync();
        var link = await PublishAsync(swarm, site, "--invite");
        site.Disappear();
        var start = new DaemonStart { Wrapper = ["env", $"WEIGHTSWARM_INVITE={link}"] };
        await swarm.AddNodesAsync(1, start);
        var problem = await swarm.WaitForProblemAsync(swarm[1], "invite-not-used", "attention");
        Assert.Contains("catalogue.json does not exist", $"{problem}", StringComparison.Ordinal);

        site.Serve(swarm.At("site"));
        await swarm[1].WaitForLogAsync("Joined a network with the invite in WEIGHTSWARM_INVITE");
        await swarm.WaitForPeersAsync(swarm[1], 1);
        Assert.Null(await swarm[1].FindProblemAsync("invite-not-used"));

        await site.DisposeAsync();
        await swarm[1].StopAsync();
        await swarm[1].RestartAsync(start);
        await swarm[1].WaitForLogAsync("could not get");
        await swarm.WaitForPeersAsync(swarm[1], 1);
        Assert.Null(await swarm[1].FindProblemAsync("invite-not-used"));
    }

    /// <summary>Publishes the first node's site, serves it, and returns its link.</summary>
    internal static async Task<string> PublishAsync(Swarm swarm, MirroredSite site, params string[] options)
    {
        var published = await swarm[0].AskAsync(["publish", swarm.At("site"), "--url", site.Url, .. options]);
        site.Serve(swarm.At("site"));
        return published.GetProperty("link").GetString()!;
    }
}
