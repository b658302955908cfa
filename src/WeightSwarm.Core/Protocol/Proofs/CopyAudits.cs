namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>This node's audit results for one replica. Times are Unix milliseconds; 0 means never.</summary>
public sealed record CopyAudits
{
    /// <summary>The results for a replica that has not been audited.</summary>
    public static CopyAudits None { get; } = new();

    /// <summary>When the replica last passed an audit.</summary>
    public long PassedMs { get; init; }
    /// <summary>
    /// When the replica last failed; reset to 0 once a later burst passes. While set, the replica is not counted.
    /// </summary>
    public long FailedMs { get; init; }
    /// <summary>Description of the failure.</summary>
    public string Fault { get; init; } = "";
    /// <summary>When the holder first denied having a slice that its holding advertises.</summary>
    public long DeniedMs { get; init; }
    /// <summary>Start time of the holder's run that issued the denial, by the holder's clock.</summary>
    public long DeniedStartMs { get; init; }
    /// <summary>Time of the last burst of audits triggered by a restart of the holder.</summary>
    public long RestartMs { get; init; }
    /// <summary>Number of consecutive leaves proven since the failure.</summary>
    public int LeavesSince { get; init; }
    /// <summary>Challenges passed.</summary>
    public int Passes { get; init; }
    /// <summary>Challenges answered with wrong bytes, or with a denial that contradicts the holding.</summary>
    public int Fails { get; init; }
    /// <summary>Challenges with an inconclusive answer: neither a proof nor a denial.</summary>
    public int Unknown { get; init; }
    /// <summary>Challenges not answered in time.</summary>
    public int Offline { get; init; }

    /// <summary>Whether the replica counts according to this node's own audits.</summary>
    public bool HasCredit => FailedMs == 0;
}
