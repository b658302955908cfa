using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Finds the user at the other end of a TCP connection within this machine. Needs no privileges.</summary>
public static class TcpSocketOwner
{
    // The kernel may skip a row if other sockets close between two reads of a table.
    private const int Attempts = 3;

    /// <summary>Returns the user id of the client's socket; null if no process has it open.</summary>
    public static uint? Find(IPEndPoint client, IPEndPoint server)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
            if ((Search("tcp", client, server) ?? Search("tcp6", ToIPv6(client), ToIPv6(server))) is { } user)
                return user;
        return null;
    }

    /// <summary>Searches rows in the format of /proc/net/tcp.</summary>
    internal static uint? Search(IEnumerable<string> rows, IPEndPoint client, IPEndPoint server)
    {
        var addresses = $": {Format(client)} {Format(server)} ";
        foreach (var row in rows.Where(row => row.Contains(addresses, StringComparison.Ordinal)))
            // A closed socket has no inode, and is listed as root's whoever opened it.
            if (row.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                is [_, _, _, _, _, _, _, var user, _, not "0", ..])
                return uint.Parse(user, CultureInfo.InvariantCulture);
        return null;
    }

    private static uint? Search(string table, IPEndPoint client, IPEndPoint server)
    {
        try
        {
            return Search(File.ReadLines($"/proc/self/net/{table}"), client, server);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A kernel without IPv6 has no such table.
            return null;
        }
    }

    // Java and others reach IPv4 addresses through IPv6 sockets.
    private static IPEndPoint ToIPv6(IPEndPoint end) => new(end.Address.MapToIPv6(), end.Port);

    // The kernel prints an address as 32-bit words in the machine's byte order.
    private static string Format(IPEndPoint end) => string.Concat(
        MemoryMarshal.Cast<byte, uint>(end.Address.GetAddressBytes()).ToArray().Select(word => $"{word:X8}"))
        + $":{end.Port:X4}";
}
