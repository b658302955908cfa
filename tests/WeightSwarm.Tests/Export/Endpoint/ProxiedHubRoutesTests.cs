using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class ProxiedHubRoutesTests
{
    [Theory]
    [InlineData("/gpt2/resolve/main/config.json")]
    [InlineData("/org/m/resolve/refs%2Fpr%2F4/a%20b/c%3F%23.json")]
    [InlineData("/datasets/org/d/resolve/main/train.csv")]
    [InlineData("/api/models/org/m/tree/main/a%2Fb")]
    [InlineData("/api/kernels/org/k/tree/main")]
    [InlineData("/api/future")]
    [InlineData("/kernels/org/k/resolve/main/build/a.so")]
    [InlineData("/buckets/org/b/resolve/a.bin")]
    [InlineData("/api/whoami-v2")]
    [InlineData("/v2/org/m/blobs/sha256:00")]
    public void ReadRoute_KeepsItsPathBelowTheHub(string path)
    {
        var parts = HubRequestPath.GetSegments(path);
        Assert.True(ProxiedHubRoutes.IsForwardable(parts));
        Assert.Equal(
            $"https://hub.example/mirror{path}?a=1",
            ProxiedHubRoutes.GetUrl(new Uri("https://hub.example/mirror/"), parts, "?a=1").AbsoluteUri);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/metrics")]
    [InlineData("/~0123456789abcdef0123456789abcdef/m/resolve/main/a")]
    [InlineData("/api/Settings%2Ftokens")]
    [InlineData("/api/models/org/m/xet-write-token/main")]
    [InlineData("/settings/tokens")]
    [InlineData("/api/settings/resolve/a/b")]
    [InlineData("/api/models/../../settings")]
    [InlineData("/api/models/%2E%2E/settings")]
    [InlineData("/org/m/resolve/main/..%2F..%2Fsettings")]
    [InlineData("/org/m/resolve/main/..%5Csettings")]
    [InlineData("http://other.example/resolve/main/a")]
    public void OtherRoute_IsNotForwardable(string path) =>
        Assert.False(ProxiedHubRoutes.IsForwardable(HubRequestPath.GetSegments(path)));
}
