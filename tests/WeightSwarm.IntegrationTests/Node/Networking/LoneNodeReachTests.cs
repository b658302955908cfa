using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Networking;

/// <summary>A lone public node says when outsiders probably cannot download from it.</summary>
public sealed class LoneNodeReachTests
{
    [NamespaceFact]
    public async Task NodeBehindRouter_HasANote_UntilSomeoneDownloadsFromOutside()
    {
        await using var sites = new NatSites();
        var home = await sites.StartAsync(await sites.Internet.AddHomeAsync(0));
        var server = await sites.StartAsync(await sites.Internet.AddServerAsync(1));
        await NatSites.CreateNetworkAsync(home);
        await NatSites.CreateNetworkAsync(server);
        await sites.AddModelAsync(home);

        await sites.UntilAsync(async () => await home.FindProblemAsync("ports-closed") is not null, "the note");
        var shown = await CommandLineUnderTest.RunAsync(["--state", home.State, "show", NatSites.Model, "--magnet"]);
        Assert.Contains("Outsiders probably cannot connect", shown.Error, StringComparison.Ordinal);

        await sites.Internet.ForwardAsync(0, 6891, 6891);
        await sites.DonateAsync(server);
        var link = $"{shown.Output.Trim().Split("&x.pe")[0]}&x.pe={NatInternet.GetPublicAddress(0)}:6891";
        await server.AskAsync("add", link, "--name", NatSites.Model, "--licence", "MIT");
        await sites.UntilAsync(async () => await home.FindProblemAsync("ports-closed") is null, "the note to end");
        Assert.Null(await server.FindProblemAsync("ports-closed"));
    }
}
