using System.Net;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>The address checks for a stranger's gateway. No test opens a socket or asks a resolver.</summary>
public sealed class FoundGatewaysTests
{
    private static readonly IPAddress _holder = IPAddress.Parse("45.10.1.2");

    [Theory]
    [InlineData("https://holder.example/gateway", "45.10.1.2", true)]
    [InlineData("http://45.10.1.2:8080", "45.10.1.2", true)]
    [InlineData("https://other.example/gateway", "45.11.1.2", false)]
    [InlineData("https://holder.example/gateway", "192.168.1.2", false)]
    [InlineData("http://192.168.1.2", "192.168.1.2", false)]
    [InlineData("http://nas.local", "45.10.1.2", false)]
    [InlineData("ftp://holder.example", "45.10.1.2", false)]
    public async Task Url_MustLeadToTheAddressThatAnswered(string url, string address, bool isUsed)
    {
        var listing = new FinderListing([], new IPEndPoint(_holder, 6891)) { GatewayUrls = [url] };

        var used = await FoundGateways.SelectUrlsAsync(
            listing, _ => Task.FromResult<IPAddress[]?>([IPAddress.Parse(address)]));

        Assert.Equal(isUsed ? url : "", string.Join(' ', used));
    }

    [Theory]
    [InlineData("45.11.1.2")]
    [InlineData("192.168.1.2")]
    [InlineData("127.0.0.1")]
    public async Task Redirect_CannotLeaveTheHolder(string target)
    {
        var router = FoundGateways.CreateRouter(
            GatewayUrl.Parse($"http://{_holder}:6895", out _)!, _holder, new() { StateFolder = "/nowhere" });

        Assert.Equal(_holder, Assert.Single(await router.ResolveAllowedAsync($"{_holder}", CancellationToken.None)));
        await Assert.ThrowsAsync<ForbiddenAddressException>(
            () => router.ResolveAllowedAsync(target, CancellationToken.None));
    }
}
