using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Gossip.Admission;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>What speaks for the one behind an address.</summary>
internal enum Trust
{
    /// <summary>Nothing: nobody knows who is there, or it is on probation.</summary>
    None,
    /// <summary>A node record names it.</summary>
    Known,
    /// <summary>It answered in an earlier run.</summary>
    Reached,
    /// <summary>It was among the oldest neighbours of an earlier run.</summary>
    Anchor,
}

/// <summary>An address that may be dialled, and how that went so far.</summary>
internal sealed class Address(IPEndPoint endPoint, bool invited) : IBookEntry
{
    private const int MaxFailuresUnproved = 2;

    public IPEndPoint EndPoint { get; } = endPoint;
    public BookPlace? Place { get; set; }
    public Trust Trust { get; set; }
    /// <summary>Who is there; null while that is not known.</summary>
    public NodeId? Peer { get; set; }
    /// <summary>From an invite or an earlier run: kept whatever node records say.</summary>
    public bool Invited { get; } = invited;
    /// <summary>From the DHT, where anybody may write; until a node answers there, or its record names it.</summary>
    public bool Unproved { get; set; }
    /// <summary>It is being dialled, or the stream has not been greeted yet.</summary>
    public bool Dialling { get; set; }
    /// <summary>Dials in a row of which nothing came.</summary>
    public int Failures { get; set; }
    /// <summary>Not to be dialled before then, monotonic.</summary>
    public long NotBeforeMs { get; set; } = long.MinValue;
    /// <summary>When it was last named or worked.</summary>
    public long KnownMs { get; set; }

    public bool IsBad => Failures > 1;

    /// <summary>Nobody vouches for it, and nobody answers there.</summary>
    public bool IsFalse => Unproved && Failures >= MaxFailuresUnproved;
}
