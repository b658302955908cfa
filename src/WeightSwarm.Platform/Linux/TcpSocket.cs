using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>
/// A snapshot of one of this process's established TCP connections, including those that libtorrent owns. Needs no
/// privileges. <c>Cookie</c> identifies the socket even after its descriptor has been reused.
/// </summary>
public readonly record struct TcpSocket(int Descriptor, long Cookie, IPAddress Peer, TcpInfo Info)
{
    private const int SocketLevel = 1, TcpLevel = 6, TcpInfoOption = 11, MaxPacingRateOption = 47, CookieOption = 57;
    private const int Established = 1, Inet = 2, Inet6 = 10, AddressBytes = 28;
    private const string TableSize = "FDSize:";

    /// <summary>The limit set by <see cref="SetPacingRate"/>, in bytes per second; null if there is none.</summary>
    public long? PacingRate => Info.MaxPacingRate < uint.MaxValue ? (long)Info.MaxPacingRate : null;

    /// <summary>Lists the connections. The list is empty before Linux 4.12, or while no file can be opened.</summary>
    public static List<TcpSocket> ReadAll()
    {
        // Listing /proc/self/fd through .NET would stat every open file, and so wait for a disk that hangs.
        List<TcpSocket> sockets = [];
        for (var descriptor = ReadDescriptorTableSize() - 1; descriptor >= 0; descriptor--)
        {
            var (infoBytes, cookieBytes) = (TcpInfo.Bytes, sizeof(long));
            if (GetOption(descriptor, TcpLevel, TcpInfoOption, out TcpInfo info, ref infoBytes) == 0
                && infoBytes >= TcpInfo.MinBytes && info.State == Established
                && GetOption(descriptor, SocketLevel, CookieOption, out long cookie, ref cookieBytes) == 0
                && GetPeer(descriptor) is { } peer)
                sockets.Add(new TcpSocket(descriptor, cookie, peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer, info));
        }
        return sockets;
    }

    /// <summary>
    /// Makes the kernel space the packets to at most this many bytes per second; null removes the limit. If the socket
    /// has just been closed, this may affect its successor, so callers must check <see cref="PacingRate"/> regularly.
    /// </summary>
    public void SetPacingRate(long? rate)
    {
        var value = (uint)Math.Min(rate ?? uint.MaxValue, uint.MaxValue);
        _ = SetOption(Descriptor, SocketLevel, MaxPacingRateOption, in value, sizeof(uint));
    }

    /// <summary>Reads an open socket's statistics; all zero if the kernel has none.</summary>
    internal static TcpInfo ReadInfo(int descriptor)
    {
        var bytes = TcpInfo.Bytes;
        var result = GetOption(descriptor, TcpLevel, TcpInfoOption, out TcpInfo info, ref bytes);
        return result == 0 && bytes >= TcpInfo.MinBytes ? info : default;
    }

    private static IPAddress? GetPeer(int descriptor)
    {
        var (address, length) = (new byte[AddressBytes], AddressBytes);
        return GetPeerName(descriptor, address, ref length) != 0 ? null : BitConverter.ToUInt16(address) switch
        {
            Inet => new IPAddress(address.AsSpan(4, 4)),
            Inet6 => new IPAddress(address.AsSpan(8, 16)),
            _ => null,
        };
    }

    private static int ReadDescriptorTableSize()
    {
        var line = BoundedFileReader.ReadKernelFile("/proc/self/status").Split('\n')
            .FirstOrDefault(line => line.StartsWith(TableSize, StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line.AsSpan(TableSize.Length), CultureInfo.InvariantCulture);
    }

    [DllImport("libc", EntryPoint = "getsockopt")]
    private static extern int GetOption(int socket, int level, int name, out TcpInfo value, ref int bytes);

    [DllImport("libc", EntryPoint = "getsockopt")]
    private static extern int GetOption(int socket, int level, int name, out long value, ref int bytes);

    [DllImport("libc", EntryPoint = "setsockopt")]
    private static extern int SetOption(int socket, int level, int name, in uint value, int bytes);

    [DllImport("libc", EntryPoint = "getpeername")]
    private static extern int GetPeerName(int socket, [Out] byte[] address, ref int bytes);
}

/// <summary>The start of struct tcp_info. Times are in microseconds.</summary>
[StructLayout(LayoutKind.Explicit, Size = 232)]
public struct TcpInfo
{
    /// <summary>The size requested, and the size without the last field, which stays 0 before Linux 5.4.</summary>
    internal const int Bytes = 228, MinBytes = 184;

    [FieldOffset(0)] internal byte State;

    /// <summary>tcpi_snd_mss: the sender's maximum segment size.</summary>
    [FieldOffset(16)] public uint SegmentBytes;

    /// <summary>tcpi_sacked.</summary>
    [FieldOffset(28)] public uint SelectivelyAckedSegments;

    /// <summary>The smoothed round-trip time in microseconds.</summary>
    [FieldOffset(68)] public uint Rtt;
    [FieldOffset(112)] internal ulong MaxPacingRate;

    /// <summary>The bytes that the peer has acknowledged.</summary>
    [FieldOffset(120)] public long AckedBytes;
    [FieldOffset(128)] internal long ReceivedBytes;
    [FieldOffset(136)] internal uint SentSegments;
    [FieldOffset(140)] internal uint ReceivedSegments;

    /// <summary>The bytes queued but not yet sent.</summary>
    [FieldOffset(144)] public uint UnsentBytes;

    /// <summary>The shortest round-trip time seen, in microseconds.</summary>
    [FieldOffset(148)] public uint MinRtt;

    /// <summary>Microseconds spent with data to send.</summary>
    [FieldOffset(168)] public long BusyTime;

    /// <summary>Microseconds spent waiting for the peer's receive window.</summary>
    [FieldOffset(176)] public long ReceiverLimitedTime;

    /// <summary>The bytes sent, including retransmissions; 0 before Linux 4.19.</summary>
    [FieldOffset(200)] internal long SentBytes;

    /// <summary>The packets received out of order.</summary>
    [FieldOffset(224)] public uint OutOfOrderPackets;
}
