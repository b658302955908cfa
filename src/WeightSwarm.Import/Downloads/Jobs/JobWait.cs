using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>The thing that a download job waits for.</summary>
internal enum JobWaitKind
{
    /// <summary>The end of the node's pause.</summary>
    Pause,

    /// <summary>The owner's access token, which a restart of the daemon has lost.</summary>
    Token,

    /// <summary>A donated folder that is offline, read-only or full.</summary>
    Disk,

    /// <summary>Donated space that has yet to be freed.</summary>
    Space,

    /// <summary>Its turn after other downloads.</summary>
    Turn,

    /// <summary>The network rules, which another node sends some time after a start.</summary>
    Rules,

    /// <summary>The end of a hub's rate limit or outage.</summary>
    Hub,

    /// <summary>A peer that has the data.</summary>
    Holder,
}

/// <summary>The reason why a download job makes no progress.</summary>
/// <param name="Kind">The thing that it waits for.</param>
/// <param name="Reason">The explanation for the user.</param>
internal sealed record JobWait(JobWaitKind Kind, string Reason)
{
    /// <summary>The problem to report if the job waits for space that will not be freed by itself; else null.</summary>
    public Diagnostic? Stall { get; init; }

    /// <summary>Whether only the owner can end the wait.</summary>
    public bool NeedsOwner => Kind == JobWaitKind.Token || Stall is not null;
}
