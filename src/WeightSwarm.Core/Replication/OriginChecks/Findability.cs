namespace WeightSwarm.Core.Replication.OriginChecks;

/// <summary>Whether strangers can find a commit by name, or why not. The names appear in JSON.</summary>
public enum Findability
{
    /// <summary>This node or another member announces the commit, and answers for it.</summary>
    Findable,
    /// <summary>The network is private, or its rules are unknown.</summary>
    PrivateNetwork,
    /// <summary>The commit awaits a curator's approval.</summary>
    Proposed,
    /// <summary>The commit was withdrawn, or never listed in this network.</summary>
    NotCatalogued,
    /// <summary>The commit is known to have needed a login.</summary>
    Gated,
    /// <summary>The commit has no proof.</summary>
    NoProof,
    /// <summary>Neither a hub nor the owner has said that the commit was public.</summary>
    NotKnownPublic,
    /// <summary>The torrent that has its weights belongs to a commit that may not be disclosed.</summary>
    FirstCommitHidden,
    /// <summary>The node's owner has not made it findable.</summary>
    NodeNotFindable,
    /// <summary>A decline rule matches the model.</summary>
    Declined,
    /// <summary>The node has no part of the model to serve.</summary>
    NotHeld,
    /// <summary>The node is paused, or has used the outsiders' share of its monthly limit.</summary>
    Paused,
    /// <summary>The node probably accepts no connections from the internet.</summary>
    Unreachable,
    /// <summary>The node answers for the commit, but outsiders cannot get the parts that only others have.</summary>
    Partial,
    /// <summary>The node is about to ask a hub for the proof, or whether the commit is public.</summary>
    Pending,
    /// <summary>The node's limit on DHT traffic leaves the name out.</summary>
    NotAnnounced,
    /// <summary>Some of the model has yet to reach any node.</summary>
    Arriving,
}
