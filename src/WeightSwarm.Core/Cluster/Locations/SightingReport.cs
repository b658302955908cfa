using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Locations;

/// <summary>Evidence that a node used its key on a direct connection from or to a subnet.</summary>
internal sealed class Sighting
{
    public Sighting(NodeId node, IPAddress address, long seenMs)
    {
        var ip = (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();
        (Node, SeenMs, IsV6) = (node, seenMs, ip.Length == 16);
        ip.AsSpan(PrefixBytes).Clear();
        // Without its last bit, the IPv6 loopback address would pass for a public one.
        Prefix = IsV6 && !ip.AsSpan().ContainsAnyExcept((byte)0) ? IPAddress.IPv6Loopback : new IPAddress(ip);
        (Subnet, IsPublic) = (MemberLocation.FormatSubnet(Prefix), IpAddressPrefix.IsPublic(Prefix));
    }

    public NodeId Node { get; }

    /// <summary>The IPv4 /24 or IPv6 /56 of the address.</summary>
    public IPAddress Prefix { get; }

    public int PrefixBytes => IsV6 ? 7 : 3;

    public string Subnet { get; }

    public bool IsV6 { get; }

    public bool IsPublic { get; }

    /// <summary>The time on this node's monotonic clock.</summary>
    public long SeenMs { get; }

    /// <summary>A sighting replaces an older one with the same key, because the node has moved.</summary>
    public (NodeId Node, bool IsPrivate, bool IsV6) Key => (Node, !IsPublic, IsV6);
}

/// <summary>
/// A node's sightings. <paramref name="CalledMs"/> is when it last accepted a connection from a public address, on
/// this node's monotonic clock. That is null behind NAT, or behind a proxy that hides the callers' addresses.
/// </summary>
internal sealed record SightingReport(IReadOnlyCollection<Sighting> Sightings, long? CalledMs)
{
    /// <summary>The most sightings that fit in a record.</summary>
    public const int MaxPublished = 256;

    /// <summary>Decodes a record that was issued at a monotonic time. Skips malformed sightings.</summary>
    public static SightingReport Read(Record record, long issuedMs)
    {
        var body = RecordBodyCodec.ReadOrEmpty(record, V1.Sightings.Parser);
        var sightings = body.Sightings_.Take(MaxPublished)
            .Where(s => s is { Node.Length: Hash256.Size, Prefix.Length: 3 or 7 })
            .Select(s => new Sighting(
                new NodeId(new Hash256(s.Node.Span)),
                new IPAddress([.. s.Prefix.Span, .. new byte[s.Prefix.Length == 3 ? 1 : 9]]),
                issuedMs - s.AgoS * 1000L));
        return new SightingReport(
            [.. sightings.DistinctBy(s => s.Key)], body.HasCalledAgoS ? issuedMs - body.CalledAgoS * 1000L : null);
    }

    public V1.Sightings Write(long nowMs)
    {
        var body = new V1.Sightings();
        body.Sightings_.AddRange(Sightings.Take(MaxPublished).Select(s => new V1.Sighting
        {
            Node = ByteString.CopyFrom(s.Node.Hash.ToArray()),
            Prefix = ByteString.CopyFrom(s.Prefix.GetAddressBytes(), 0, s.PrefixBytes),
            AgoS = (uint)((nowMs - s.SeenMs) / 1000),
        }));
        // A member that did not fit must not seem to be hiding.
        if (CalledMs is { } ms && Sightings.Count <= MaxPublished) body.CalledAgoS = (uint)((nowMs - ms) / 1000);
        return body;
    }
}
