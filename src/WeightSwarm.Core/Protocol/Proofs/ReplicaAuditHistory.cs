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
    /// <summary>
    /// The audited node's advertised start time at <see cref="DeniedMs"/>; it changes if that node restarts.
    /// </summary>
    public long DeniedStartMs { get; init; }
    /// <summary>When this replica was last selected for extra audits because its node had restarted.</summary>
    public long RestartMs { get; init; }
    /// <summary>
    /// Number of data blocks (Merkle leaves) that have passed audits since the replica last failed one. Once enough
    /// have passed, the failure is cleared.
    /// </summary>
    public int LeavesSince { get; init; }
    /// <summary>Number of audit challenges passed.</summary>
    public int Passes { get; init; }
    /// <summary>Number of challenges answered with wrong bytes, or by denying an advertised model slice.</summary>
    public int Fails { get; init; }
    /// <summary>Number of audits in which the node neither proved nor denied having the model slice.</summary>
    public int Unknown { get; init; }
    /// <summary>Number of audit challenges that timed out.</summary>
    public int Offline { get; init; }

    /// <summary>Whether the replica counts towards the replica target, as far as this node's own audits show.</summary>
    public bool HasCredit => FailedMs == 0;
}
