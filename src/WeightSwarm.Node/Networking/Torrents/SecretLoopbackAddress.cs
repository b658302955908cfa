using System.Buffers.Binary;
using System.Security.Cryptography;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// The only local address that an engine for strangers may dial. libtorrent's address filter also covers web seeds, so
/// their proxy needs an exception. The address is random, so that a stranger cannot name it as a peer.
/// </summary>
public static class SecretLoopbackAddress
{
    private const int AddressBits = 32;

    // Local services use the start of 127.0.0.0/8, and its last address is for broadcasts.
    private static readonly uint _bits = (uint)RandomNumberGenerator.GetInt32(0x7F01_0000, 0x7FFF_0000);

    /// <summary>The address, which is the same until the process ends.</summary>
    public static IPAddress Value => ToAddress(_bits);

    /// <summary>Returns ranges that cover every address of a range except this one.</summary>
    internal static IEnumerable<IPNetwork> RemoveFrom(IPNetwork range)
    {
        if (range.BaseAddress.AddressFamily != Value.AddressFamily || !range.Contains(Value)) return [range];
        return Enumerable.Range(0, AddressBits - range.PrefixLength).Select(
            hostBits => new IPNetwork(ToAddress(((_bits >> hostBits) ^ 1) << hostBits), AddressBits - hostBits));
    }

    private static IPAddress ToAddress(uint bits)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, bits);
        return new IPAddress(bytes);
    }
}
