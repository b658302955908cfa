using System.Net;
using Microsoft.AspNetCore.Connections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

public sealed class ClientConnectionLimiterTests
{
    [Fact]
    public async Task Client_AtItsLimit_IsRefusedUntilAConnectionEnds()
    {
        var limiter = new ClientConnectionLimiter(maxConnections: 2, address => address);
        await using var connection = new DefaultConnectionContext
        {
            RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1),
        };
        var (served, closed) = (0, new TaskCompletionSource());
        Task ConnectAsync() => limiter.HandleAsync(connection, _ =>
        {
            served++;
            return closed.Task;
        });

        Task[] connections = [ConnectAsync(), ConnectAsync(), ConnectAsync()];
        Assert.Equal(2, served);

        closed.SetResult();
        await Task.WhenAll(connections);
        await ConnectAsync();
        Assert.Equal(3, served);
    }
}
