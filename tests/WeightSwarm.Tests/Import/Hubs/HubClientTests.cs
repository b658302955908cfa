using System.Net;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Hubs;

public sealed class HubClientTests
{
    private static readonly DaemonOptions _options =
        new DaemonOptions { StateFolder = "/" }.WithCallerProxy(
            new ProxyEnvironmentVariables("proxy:1", "proxy:1", ""));

    [Theory]
    [InlineData("https://upstream.example/api/tree?cursor=2", "https://mirror.example/hf/api/tree?cursor=2")]
    [InlineData("https://mirror.example/api/tree?cursor=2", "https://mirror.example/hf/api/tree?cursor=2")]
    [InlineData("/pages/2", "https://mirror.example/pages/2")]
    public void NextPage_IsRequestedFromTheSameServer(string link, string expected)
    {
        using var response = new HttpResponseMessage();
        response.Headers.Add("Link", $"<{link}>; rel=\"next\"");
        Assert.Equal(
            new Uri(expected),
            HubClient.GetNextPageUrl(response, new Uri("https://mirror.example/hf/api/tree?cursor=1")));
    }

    [Fact]
    public void RateLimitHeader_WithRequestsLeft_GivesNoDelay()
    {
        using var response = new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
        response.Headers.Add("RateLimit", "\"api\";r=499;t=280");
        Assert.Equal(0, RetryAfterParser.GetDelayMs(response.Headers, DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public async Task VpnPlaceholderAddress_IsAllowedOnlyForTheOwnersHub()
    {
        var address = IPAddress.Parse("198.19.0.7");
        var router = HubClient.CreateRouter(HubServerUrl.Public, _options);
        Assert.Equal([address], await router.ResolveAllowedAsync($"{address}", CancellationToken.None));
        Assert.False(OutboundAddressPolicy.Create(IPAddress.Any, drill: false, allowLocal: true).Allows(address));
    }

    [Fact]
    public void Proxy_IsNotUsedToReachADisallowedAddress()
    {
        var router = HubClient.CreateRouter(HubServerUrl.Public, _options);
        Assert.NotNull(router.SelectProxy(HubServerUrl.Public.Root));
        Assert.Throws<ForbiddenAddressException>(() => router.SelectProxy(new Uri("https://10.0.0.1/")));
    }
}
