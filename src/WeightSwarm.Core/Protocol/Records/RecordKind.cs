namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The kind of a record, with its wire value. Unknown kinds are still stored and forwarded.</summary>
public enum RecordKind
{
    /// <summary>No kind; never accepted.</summary>
    None = 0,
    /// <summary>The network rules, signed by the founder: its name, its policy and who may add models.</summary>
    Charter = 1,
    /// <summary>A model's catalogue entry, signed by a key that is allowed to add models.</summary>
    Entry = 2,
    /// <summary>A node's addresses, disk space and failure domain labels (owner and location).</summary>
    Node = 3,
    /// <summary>The slices of one model that a node holds.</summary>
    Holding = 4,
    /// <summary>An announcement that a node is fetching a model slice.</summary>
    Claim = 5,
    /// <summary>A node intends to delete its replica of a model slice.</summary>
    ReleaseIntent = 6,
    /// <summary>A monitoring node's report on whether another node is online.</summary>
    Observation = 7,
    /// <summary>A node's list of the replicas that recently passed its audits.</summary>
    AuditReport = 8,
    /// <summary>A node's request to add a model to the catalogue.</summary>
    Proposal = 9,
    /// <summary>A rejection of a request to add a model to the catalogue.</summary>
    Refusal = 10,
    /// <summary>Extends the lifetime of its author's <see cref="Node"/> and <see cref="Holding"/> records.</summary>
    Renewal = 11,
    /// <summary>The state of a model's download origin, as checked by a node that holds the model.</summary>
    OriginReport = 12,
    /// <summary>The subnets in which a node has seen other members.</summary>
    Sightings = 13,
    /// <summary>Members that the founder or a curator has approved or blocked.</summary>
    MemberList = 14,
    /// <summary>The models that a node has found on its disks, and has yet to verify.</summary>
    DiskCheck = 16,
    /// <summary>Attaches a commit to a catalogued model, amends it or withdraws it.</summary>
    Commit = 17,
}
