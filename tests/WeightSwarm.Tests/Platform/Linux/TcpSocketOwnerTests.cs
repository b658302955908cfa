using System.Net;
using System.Net.Sockets;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class TcpSocketOwnerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_HasAnOwner_UntilItCloses(bool isDualMode)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = isDualMode ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using var accepted = await listener.AcceptSocketAsync();
        var (from, to) = ((IPEndPoint)accepted.RemoteEndPoint!, (IPEndPoint)accepted.LocalEndPoint!);

        Assert.Equal(FileOwner.CurrentUserId, TcpSocketOwner.Find(from, to));

        client.Close();
        // A process that another test is starting may hold a copy of the socket for a moment.
        await Support.Eventually.True(
            () => Task.FromResult(TcpSocketOwner.Find(from, to) is null), TimeSpan.FromSeconds(30),
            () => "the closed socket has an owner");
    }

    [Fact]
    public void Search_TakesTheClientsRow_NotTheServers()
    {
        string[] rows =
        [
            "0: 0100007F:1AEC 0100007F:9C40 01 00000000:00000000 00:00000000 00000000   997  0 41 1",
            "1: 0100007F:9C40 0100007F:0050 01 00000000:00000000 00:00000000 00000000     0  0 42 1",
            "2: 0100007F:9C40 0100007F:1AEC 01 00000000:00000000 00:00000000 00000000  1000  0 43 1",
        ];

        Assert.Equal(1000U, TcpSocketOwner.Search(rows, new(IPAddress.Loopback, 40000), new(IPAddress.Loopback, 6892)));
    }
}
