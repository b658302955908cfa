namespace WeightSwarm.Core.Content.Models;

/// <summary>What has become of a model where it came from. Values on the wire; greater is graver.</summary>
public enum OriginState
{
    /// <summary>Nobody has looked.</summary>
    Unknown = 0,
    /// <summary>Everybody can have the same weights there.</summary>
    There = 1,
    /// <summary>The server gives no answer that tells.</summary>
    Unreachable = 2,
    /// <summary>It has another name.</summary>
    Moved = 3,
    /// <summary>It has another licence.</summary>
    LicenceChanged = 4,
    /// <summary>Its name leads to other weights.</summary>
    Replaced = 5,
    /// <summary>It is given only to those who accept terms, or log in.</summary>
    Gated = 6,
    /// <summary>The host has taken it down.</summary>
    Disabled = 7,
    /// <summary>It was deleted, or made private.</summary>
    Gone = 8,
}
