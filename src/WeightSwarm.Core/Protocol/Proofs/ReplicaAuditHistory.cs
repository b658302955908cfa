namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>This node's audit results for one replica. Times are Unix milliseconds; 0 means never.</summary>
public sealed record ReplicaAuditHistory
{
    /// <summary>The results for a replica that has not been audited.</summary>
    public static ReplicaAuditHistory None { get; } = new();

    /// <summary>When the replica last passed an audit.</summary>
    public long PassedMs { get; init; }
    /// <summary>
    /// When the replica last failed an audit; reset to 0 once it passes a later series of challenges. While set, the
    /// replica is not counted.
    /// </summary>
    public long FailedMs { get; init; }
    /// <summary>Description of the last audit failure.</summary>
    public string Fault { get; init; } = "";
    /// <summary>When the audited node first denied having a model slice that it advertises.</summary>
    public long DeniedMs { get; init; }
    /// <summary>Start time of the process that denied having the model slice, by the audited node's clock.</summary>
    public long DeniedStartMs { get; init; }
    /// <summary>When a restart of the audited node last triggered a burst of audits.</summary>
    public long RestartMs { get; init; }
    /// <summary>Number of consecutive Merkle leaves proven since the last audit failure.</summary>
    public int LeavesSince { get; init; }
    /// <summary>Number of audit challenges passed.</summary>
    public int Passes { get; init; }
    /// <summary>Number of challenges answered with wrong bytes, or by denying an advertised model slice.</summary>
    public int Fails { get; init; }
    /// <summary>Challenges with an inconclusive answer: neither a proof nor a denial.</summary>
    public int Unknown { get; init; }
    /// <summary>Challenges not answered in time.</summary>
    public int Offline { get; init; }

    /// <summary>Whether the replica counts towards the replica target, as far as this node's own audits show.</summary>
    public bool HasCredit => FailedMs == 0;
}
