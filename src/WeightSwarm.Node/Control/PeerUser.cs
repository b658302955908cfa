using System.Buffers.Binary;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace WeightSwarm.Node.Control;

/// <summary>Who asks on the control socket, by the word of the kernel.</summary>
internal static class PeerUser
{
    private const int SocketLevel = 1, PeerCredentials = 17; // SOL_SOCKET, SO_PEERCRED: pid, uid and gid, 4 bytes each

    /// <summary>The number of the user whose program it is; null where the system does not say.</summary>
    public static uint? Of(ServerCallContext context)
    {
        var socket = context.GetHttpContext().Features.Get<IConnectionSocketFeature>()?.Socket;
        if (socket is null) return null;
        var credentials = new byte[12];
        return socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials) < 8 ? null
            : BitConverter.IsLittleEndian ? BinaryPrimitives.ReadUInt32LittleEndian(credentials.AsSpan(4))
            : BinaryPrimitives.ReadUInt32BigEndian(credentials.AsSpan(4));
    }
}
