using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Anywhere;

/// <summary>A stranger whose source is gone is led to <c>--anywhere</c>. No test here runs that search.</summary>
public sealed class SearchOfferTests : IDisposable
{
    private const string Model = "lab/model", Offer = $"`weightswarm find {Model} --anywhere`";

    private readonly WorkFolder _work = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task Site_ThatIsEmptyParkedOrDown_OffersTheSearch()
    {
        await using var site = await MirroredSite.StartAsync();
        var url = site.Url;
        site.Disappear();
        await AssertOfferedAsync("not-on-site", "--from", url);

        Directory.CreateDirectory(_work.At("parked"));
        await File.WriteAllTextAsync(_work.At("parked", SiteLayout.Catalogue), "<h1>This domain is for sale</h1>");
        site.Serve(_work.At("parked"));
        await AssertOfferedAsync("site-invalid", "--from", url);

        await site.DisposeAsync();
        await AssertOfferedAsync("site-unreachable", "--from", url);
    }

    [Fact]
    public async Task MachineWithoutANode_OffersTheSearch_ButAStoppedNodeIsToBeStarted()
    {
        await AssertOfferedAsync("daemon-unreachable");
        Assert.DoesNotContain("--anywhere", (await RunAsync("find", "model")).ErrorMessage, StringComparison.Ordinal);
        var confined = await CommandLineUnderTest.RunAsync(
            ["--state", _work.At("state"), "find", Model], name => name == "WEIGHTSWARM_LISTEN" ? "127.0.0.1" : null);
        Assert.DoesNotContain("--anywhere", confined.Error, StringComparison.Ordinal);

        Directory.CreateDirectory(_work.At("state"));
        await File.WriteAllTextAsync(_work.At("state", "node.key"), "");
        Assert.DoesNotContain("--anywhere", (await RunAsync("find", Model)).ErrorMessage, StringComparison.Ordinal);
    }

    [NamespaceFact]
    public async Task NodeWithoutANetwork_OffersTheSearch()
    {
        await using var sites = new NatSites();
        var node = await sites.StartAsync(await sites.Internet.AddServerAsync(0));

        AssertOffers(await node.RunAsync("restore", Model, _work.At("out")), "no-network");
        AssertOffers(await node.RunAsync("find", Model), "no-network");
    }

    private async Task AssertOfferedAsync(string code, params string[] options)
    {
        AssertOffers(await RunAsync(["restore", Model, _work.At("out"), .. options]), code);
        AssertOffers(await RunAsync(["find", Model, .. options]), code);
    }

    private static void AssertOffers(RunResult result, string code)
    {
        Assert.Equal(code, result.ErrorCode);
        Assert.Matches(Offer.Replace("weightswarm ", "weightswarm .*"), result.ErrorMessage);
    }

    private Task<RunResult> RunAsync(params string[] command) =>
        CommandLineUnderTest.RunAsync(["--state", _work.At("state"), "--json", .. command]);
}
