namespace WeightSwarm.Cli;

internal enum ExitCode
{
    Ok = 0,
    Failure = 1,
    Usage = 2,
    NotFound = 3,
    DaemonUnreachable = 4,
    Refused = 5,
    VerificationFailed = 6,
    Incomplete = 7,
    NoSpace = 8,

    /// <summary><c>health</c> found a model whose risk level is neither safe nor thin.</summary>
    ModelAtRisk = 10,

    /// <summary><c>doctor</c> found a problem that needs attention.</summary>
    NeedsAttention = 11,

    /// <summary>128 + SIGINT, by shell convention.</summary>
    Interrupted = 130,
}
