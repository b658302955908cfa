namespace WeightSwarm.Platform.Runtime;

/// <summary>The program's exit codes. Scripts depend on the numbers.</summary>
public enum ExitCode
{
    /// <summary>Success.</summary>
    Ok = 0,
    /// <summary>A general failure.</summary>
    Failure = 1,
    /// <summary>Invalid command line.</summary>
    Usage = 2,
    /// <summary>No such model, folder or node.</summary>
    NotFound = 3,
    /// <summary>The daemon is not running, or this user may not connect to it.</summary>
    DaemonUnreachable = 4,
    /// <summary>A rule, a permission or the node's current state does not allow the command.</summary>
    Refused = 5,
    /// <summary>Verification failed.</summary>
    VerificationFailed = 6,
    /// <summary>The command timed out, or some of the data it needs is unavailable.</summary>
    Incomplete = 7,
    /// <summary>Not enough free space.</summary>
    NoSpace = 8,
    /// <summary><c>health</c> found a model whose risk level is neither safe nor thin.</summary>
    ModelAtRisk = 10,
    /// <summary><c>doctor</c> found a problem that needs attention.</summary>
    NeedsAttention = 11,
    /// <summary>128 + SIGINT, by shell convention.</summary>
    Interrupted = 130,
}
