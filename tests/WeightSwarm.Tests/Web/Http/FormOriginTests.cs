using Microsoft.AspNetCore.Http;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

public sealed class FormOriginTests
{
    [Theory]
    [InlineData("localhost:9000", "http://localhost:9000", "", "", true)]
    [InlineData("nas", "https://nas:8443", "", "", true)]
    [InlineData("nas", "https://nas:5001", "same-origin", "", true)]
    [InlineData("nas", "http://nas:8080", "", "http://nas:8080", true)]
    [InlineData("127.0.0.1:6894", "http://nas:8080", "", "http://nas:8080", true)]
    [InlineData("nas", "http://nas:8080", "", "", false)]
    [InlineData("nas", "http://nas:8443", "", "", false)]
    [InlineData("nas", "http://nas:9000", "", "http://nas:8080", false)]
    [InlineData("nas", "http://nas", "", "http://nas:8080", false)]
    [InlineData("nas", "http://nas", "same-site", "", false)]
    [InlineData("127.0.0.1:6894", "http://other.example", "same-origin", "http://other.example", false)]
    [InlineData("nas", "null", "same-origin", "", false)]
    [InlineData("nas", "", "", "", false)]
    public void BehindAProxy_OnlyOwnPagesPass(string host, string origin, string fetchSite, string proven, bool isOwn)
    {
        var context = new DefaultHttpContext { Request = { Scheme = "http", Host = new HostString(host) } };
        context.Request.Headers.Origin = origin;
        context.Request.Headers["Sec-Fetch-Site"] = fetchSite;
        FormOrigin.SetSite(context, name => name == "nas", new Uri("https://nas:8443"));
        FormOrigin.SetProven(context, proven);

        Assert.Equal(isOwn, FormOrigin.IsOwn(context.Request));
    }
}
