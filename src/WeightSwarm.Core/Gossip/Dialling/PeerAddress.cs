using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Gossip.Admission;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>How far the node at an address is trusted.</summary>
internal enum PeerTrustLevel
{
    /// <summary>The node is unknown, or is a new member that is still on probation.</summary>
    None,
    /// <summary>The node is a member and is not on probation.</summary>
    Known,
    /// <summary>This node dialled the address successfully in an earlier run.</summary>
    Reached,
    /// <summary>Before the last restart, the peer was one of this node's longest-connected gossip neighbours.</summary>
    Anchor,
}

/// <summary>An address that can be dialled, and its dial history.</summary>
internal sealed class PeerAddress(IPEndPoint endPoint, bool invited) : IAddressBookEntry
{
    private const int MaxUnconfirmedFailures = 2;

    public IPEndPoint EndPoint { get; } = endPoint;
    public AddressBookSlot? Place { get; set; }
    public PeerTrustLevel Trust { get; set; }
    /// <summary>The node at the address; null if unknown.</summary>
    public NodeId? Peer { get; set; }
    /// <summary>
    /// Whether the address came from an invite or was saved before a restart. Such an address is kept even if no
    /// network member advertises it.
    /// </summary>
    public bool Invited { get; } = invited;
    /// <summary>Whether the address is from the untrusted DHT and no response or node record confirms it.</summary>
    public bool Unconfirmed { get; set; }
    /// <summary>Whether a dial or its handshake is in progress.</summary>
    public bool Dialling { get; set; }
    /// <summary>Number of consecutive failed dials.</summary>
    public int Failures { get; set; }
    /// <summary>Earliest time for the next dial, on the monotonic clock.</summary>
    public long NotBeforeMs { get; set; } = long.MinValue;
    /// <summary>Time at which the address was last advertised or last dialled successfully.</summary>
    public long KnownMs { get; set; }

    public bool IsBad => Failures > 1;

    /// <summary>Whether the address is unconfirmed and has failed repeatedly.</summary>
    public bool IsBogus => Unconfirmed && Failures >= MaxUnconfirmedFailures;

    public void ResetBackoff() => (Failures, NotBeforeMs) = (0, long.MinValue);
}
