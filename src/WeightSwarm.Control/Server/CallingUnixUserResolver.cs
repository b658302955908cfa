using System.Net.Sockets;
using System.Runtime.InteropServices;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Control.Server;

/// <summary>Identifies the Unix user who is calling on the control socket, as reported by the kernel.</summary>
public static class CallingUnixUserResolver
{
    private const int SocketLevel = 1, PeerCredentials = 17, PeerGroups = 59; // SOL_SOCKET, SO_PEERCRED, SO_PEERGROUPS
    private const int MaxGroups = 65536;

    /// <summary>Returns the user whose rights limit which files a call may read; nobody if unknown.</summary>
    public static UnixUser GetCaller(this ServerCallContext context) => FromContext(context) ?? UnixUser.Nobody;

    /// <summary>Returns the calling process's user and groups; null if the kernel does not report them.</summary>
    internal static UnixUser? FromContext(ServerCallContext context)
    {
        var socket = context.GetHttpContext().Features.Get<IConnectionSocketFeature>()?.Socket;
        return socket is not null && Read(socket, PeerCredentials, 3) is [_, var user, var group]
            ? new UnixUser(user, [group, .. Read(socket, PeerGroups, MaxGroups)]) : null;
    }

    /// <summary>Whether the caller is root, the daemon's own user, or a member of one of these groups.</summary>
    internal static bool IsAdministrator(HttpContext context, IReadOnlyList<uint> groups)
    {
        var socket = context.Features.Get<IConnectionSocketFeature>()?.Socket;
        if (socket is null || Read(socket, PeerCredentials, 3) is not [_, var user, var group]) return false;
        if (user == 0 || user == FileOwner.CurrentUserId || groups.Contains(group)) return true;
        return Read(socket, PeerGroups, MaxGroups).Any(groups.Contains)
            || (UnixUser.Find(user) is { Name.Length: > 0 } account && account.Groups.Any(groups.Contains));
    }

    private static uint[] Read(Socket socket, int option, int maxCount)
    {
        var values = new uint[maxCount];
        try
        {
            var bytes = socket.GetRawSocketOption(SocketLevel, option, MemoryMarshal.AsBytes(values.AsSpan()));
            return values[..(bytes / sizeof(uint))];
        }
        catch (SocketException)
        {
            // Linux before 4.13 has no SO_PEERGROUPS.
            return [];
        }
    }
}
