using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Torrent;

/// <summary>A peer whose router drops the engine's dial connects to the engine itself.</summary>
public sealed class PendingDialTests : EngineContract<LibtorrentTestFactory>
{
    private const byte Interested = 2, Request = 6, Block = 7, Extended = 20;

    [Fact]
    public async Task Caller_IsServed_WhileTheDialToItHangs()
    {
        var seeder = await StartSeederAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        // The kernel ignores further dials once the backlog is full.
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start(backlog: 0);
        var address = (IPEndPoint)listener.LocalEndpoint;
        using TcpClient filler = new(), caller = new();
        await filler.ConnectAsync(address, timeout.Token);
        await seeder.Engine.ConnectPeerAsync(Torrent.Key, address, timeout.Token);
        await Eventually.True(
            () => File.ReadAllText("/proc/net/tcp").Contains($":{address.Port:X4} 02 ", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1), () => "no connection is in the state SYN_SENT");

        await caller.ConnectAsync(seeder.Address, timeout.Token);
        var stream = caller.GetStream();
        byte[] handshake =
        [
            19, .. "BitTorrent protocol"u8, 0, 0, 0, 0, 0, 0x10, 0, 0, .. Convert.FromHexString(Torrent.Key[..40]),
            .. "test"u8, .. Guid.NewGuid().ToByteArray(),
        ];
        await stream.WriteAsync(handshake, timeout.Token);
        await stream.ReadExactlyAsync(handshake, timeout.Token);
        await SendAsync([Extended, 0, .. Encoding.ASCII.GetBytes($"d1:pi{address.Port}ee")]);
        await SendAsync([Interested]);
        await SendAsync([Request, .. new byte[11], 1]);

        // A closed connection makes the read fail.
        byte[] length = new byte[4], reply = [];
        while (reply is not [Block, ..])
        {
            await stream.ReadExactlyAsync(length, timeout.Token);
            reply = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(reply, timeout.Token);
        }

        ValueTask SendAsync(byte[] message) =>
            stream.WriteAsync((byte[])[0, 0, 0, (byte)message.Length, .. message], timeout.Token);
    }
}
