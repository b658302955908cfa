using System.Net;
using System.Net.Sockets;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Platform.Linux;

public sealed class TcpSocketTests
{
    [Fact]
    public async Task OwnConnection_IsFoundWithItsMeasurements_AndTakesALimit()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(listener.LocalEndpoint);
        using var receiver = new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true);
        await sender.SendAsync(new byte[5000]);
        await receiver.ReadExactlyAsync(new byte[5000]);
        // The reply carries the acknowledgement.
        await receiver.WriteAsync(new byte[1]);
        await sender.ReceiveAsync(new byte[1]);
        TcpSocket Find() => TcpSocket.ReadAll().Single(socket => socket.Descriptor == sender.Handle);

        var found = Find();
        Assert.Equal(IPAddress.Loopback, found.Peer);
        Assert.InRange(found.Info.AckedBytes, 5000, 5001);
        Assert.InRange(found.Info.MinRtt, 1u, found.Info.Rtt);
        Assert.Null(found.PacingRate);

        found.SetPacingRate(123_456);
        Assert.Equal((found.Cookie, 123_456L), (Find().Cookie, Find().PacingRate));
        found.SetPacingRate(null);
        Assert.Null(Find().PacingRate);
    }
}
