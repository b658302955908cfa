using System.Buffers.Binary;
using System.Net;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>
/// An invite: the network's id and the gossip addresses of at most 8 members. The text form is "wsw1" followed by the
/// base32 of the network id (32 bytes), the address count (1), each address (length 4 or 16, bytes, big-endian port),
/// and the first four bytes of the SHA-256 of all that, to detect typos.
/// </summary>
public sealed record NetworkInvite(NetworkId Network, ImmutableArray<IPEndPoint> Addresses)
{
    private const int MaxAddresses = 8, ChecksumBytes = 4;

    /// <summary>Finds an invite in text, ignoring anything around it. Returns null and a reason on failure.</summary>
    public static NetworkInvite? Parse(string text, out string problem)
    {
        problem = text.Contains(InviteTextScanner.Prefix, StringComparison.OrdinalIgnoreCase)
            ? "the invite is incomplete or mistyped; copy all of it again, and put it in quotes if it has several lines"
            : $"no invite was found: an invite starts with \"{InviteTextScanner.Prefix}\", and a site's link with " +
                "\"https://\"; copy all of it";
        foreach (var body in InviteTextScanner.EnumerateCandidates(text))
        {
            if (!Base32.TryDecode(body, out var bytes)) continue;
            if (bytes.Length < Hash256.Size + 1 + ChecksumBytes || !HasChecksum(bytes)) continue;
            var invite = Read(bytes.AsSpan(0, bytes.Length - ChecksumBytes));
            problem = invite is null ? "the invite contains an invalid address; ask for a new one" : "";
            return invite;
        }
        return null;
    }

    /// <summary>
    /// Finds the link to a published site that stands in for an invite: one with a key, or a URL that is all of the
    /// text. Returns null if there is none, or if the text contains an invite. The link is not validated.
    /// </summary>
    public static string? FindSiteLink(string text)
    {
        if (Parse(text, out _) is not null) return null;
        var words = text.Split([' ', '\t', '\r', '\n', '\'', '"', '<', '>'], StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word.TrimStart('(').TrimEnd(')', '.', ',')).ToList();
        return words.Find(word => IsUrl(word) && (words.Count == 1 || HasKey(word)));

        static bool IsUrl(string word) => word.StartsWith("https://", StringComparison.OrdinalIgnoreCase)
            || word.StartsWith("http://", StringComparison.OrdinalIgnoreCase);
        static bool HasKey(string url) => url.Contains("#key=", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Extracts the <c>--at</c> addresses from a <c>network join</c> command that the user pasted.</summary>
    public static IEnumerable<string> FindAtOptions(string text)
    {
        var words = text.Split([' ', '\r', '\n', '>'], StringSplitOptions.RemoveEmptyEntries);
        return words.Skip(1).Where((_, index) => words[index] == "--at");
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        var bytes = new List<byte>(Network.Hash.ToArray()) { (byte)Math.Min(Addresses.Length, MaxAddresses) };
        Span<byte> port = stackalloc byte[2];
        foreach (var address in Addresses.Take(MaxAddresses))
        {
            var ip = address.Address.GetAddressBytes();
            BinaryPrimitives.WriteUInt16BigEndian(port, (ushort)address.Port);
            bytes.Add((byte)ip.Length);
            bytes.AddRange(ip);
            bytes.AddRange(port);
        }
        bytes.AddRange(ComputeChecksum(bytes.ToArray()));
        return InviteTextScanner.Prefix + Base32.Encode(bytes.ToArray());
    }

    private static NetworkInvite? Read(ReadOnlySpan<byte> bytes)
    {
        var network = new NetworkId(new Hash256(bytes[..Hash256.Size]));
        var count = bytes[Hash256.Size];
        var rest = bytes[(Hash256.Size + 1)..];
        var addresses = ImmutableArray.CreateBuilder<IPEndPoint>();
        for (var i = 0; i < count; i++)
        {
            if (rest.IsEmpty || rest[0] is not (4 or 16) || rest.Length < rest[0] + 3) return null;
            var ip = new IPAddress(rest.Slice(1, rest[0]));
            addresses.Add(new IPEndPoint(ip, BinaryPrimitives.ReadUInt16BigEndian(rest[(1 + rest[0])..])));
            rest = rest[(rest[0] + 3)..];
        }
        return rest.IsEmpty && count <= MaxAddresses ? new NetworkInvite(network, addresses.ToImmutable()) : null;
    }

    private static bool HasChecksum(byte[] bytes) =>
        ComputeChecksum(bytes.AsSpan(0, bytes.Length - ChecksumBytes)).AsSpan()
            .SequenceEqual(bytes.AsSpan(bytes.Length - ChecksumBytes));

    private static byte[] ComputeChecksum(ReadOnlySpan<byte> bytes) =>
        Hash256.Compute(bytes).ToArray()[..ChecksumBytes];
}

/// <summary>
/// Finds candidate invites in text pasted from mail or chat: after a command, in quotes or brackets, split across
/// lines, or followed by more text. The checksum identifies the real one.
/// </summary>
internal static class InviteTextScanner
{
    public const string Prefix = "wsw1";

    private const int MaxBodyLength = 396, MaxTextLength = 10_000;

    /// <summary>
    /// Yields possible invites: the text after each "wsw1" prefix, extended one word at a time and reduced to letters
    /// and digits.
    /// </summary>
    public static IEnumerable<string> EnumerateCandidates(string text)
    {
        if (text.Length > MaxTextLength) text = text[..MaxTextLength];
        for (var at = FindPrefix(text, 0); at >= 0; at = FindPrefix(text, at + Prefix.Length))
        {
            var body = new StringBuilder();
            foreach (var word in text[(at + Prefix.Length)..].Split((char[]?)null))
            {
                body.Append([.. word.Where(char.IsAsciiLetterOrDigit)]);
                if (body.Length > MaxBodyLength) break;
                yield return body.ToString();
            }
        }
    }

    private static int FindPrefix(string text, int from) =>
        text.IndexOf(Prefix, from, StringComparison.OrdinalIgnoreCase);
}
