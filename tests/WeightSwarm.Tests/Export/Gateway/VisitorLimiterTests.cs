using System.Net;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.Gateway;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Export.Gateway;

/// <summary>The addresses only label requests in memory; nothing connects to them.</summary>
public sealed class VisitorLimiterTests
{
    private readonly VisitorLimiter _limiter = new(new DaemonOptions { StateFolder = "unused" });

    [Theory]
    [InlineData("11.0.0.1", "11.0.0.1", "")]
    [InlineData("11.0.0.1", "::ffff:11.0.0.1", "")]
    [InlineData("2a00:1::1", "2a00:1::2", "")]
    [InlineData("11.0.0.1", "11.0.0.1", "11.0.0.2")]
    public void Visitor_AtTheLimit_IsRefusedUnderAnyName(string first, string later, string forwardedFor)
    {
        for (var request = 0; request < VisitorLimiter.MaxPerVisitor; request++) Enter(first);

        Assert.Throws<ModelEndpointException>(() => Enter(later, forwardedFor));
        Enter("11.0.0.3");
    }

    [Fact]
    public void Requests_ThroughAProxy_MayUseHalfOfTheConnections()
    {
        for (var request = 0; request < _limiter.MaxConnections / 2; request++) Enter("127.0.0.1");

        Assert.Throws<ModelEndpointException>(() => Enter("127.0.0.1"));
    }

    private void Enter(string address, string forwardedFor = "") => _limiter.Enter(new DefaultHttpContext
    {
        Connection = { RemoteIpAddress = IPAddress.Parse(address) },
        Request = { Headers = { ["X-Forwarded-For"] = forwardedFor } },
    });
}
