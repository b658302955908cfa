using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>A snapshot of the network interface that must carry all traffic with other machines.</summary>
/// <param name="Name">The interface's name, such as wg0.</param>
/// <param name="Index">The kernel's index, which changes when the interface is deleted and created again.</param>
/// <param name="Addresses">The addresses to use: at least one, at most one per family, IPv4 first.</param>
public sealed record BoundNetworkInterface(string Name, int Index, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>
    /// Whether the addresses are assigned to the loopback interface, as routed service addresses often are. Their
    /// packets use other interfaces, so sockets are bound to the address only.
    /// </summary>
    public bool IsLoopback { get; init; }

    /// <summary>How often the link has gone up or down, which reveals an outage between two snapshots.</summary>
    public long LinkChanges { get; init; }

    /// <summary>Whether another interface's subnet contains one of the addresses.</summary>
    public bool OverlapsAnother { get; init; }

    /// <summary>
    /// Whether another interface has a default route, through which packets could bypass this one (a VPN, for example).
    /// Not part of equality.
    /// </summary>
    public bool HasBypass { get; init; }

    /// <inheritdoc />
    public bool Equals(BoundNetworkInterface? other) =>
        other is not null && (Name, Index, LinkChanges) == (other.Name, other.Index, other.LinkChanges) &&
        OverlapsAnother == other.OverlapsAnother && Addresses.SequenceEqual(other.Addresses);

    /// <inheritdoc />
    public override int GetHashCode() => Index;
}
