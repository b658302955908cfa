namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>How a verb ends; the numbers are the CLI's exit codes.</summary>
public enum ControlExit
{
    /// <summary>Failure without a number of its own.</summary>
    Failure = 1,
    /// <summary>The words of the command are wrong.</summary>
    Usage = 2,
    /// <summary>No such model, folder, node.</summary>
    NotFound = 3,
    /// <summary>Refused by policy.</summary>
    Refused = 5,
    /// <summary>Bytes are not what they must be.</summary>
    VerificationFailed = 6,
    /// <summary>Incomplete, or timed out.</summary>
    Incomplete = 7,
    /// <summary>No space.</summary>
    NoSpace = 8,
}

/// <summary>An expected end of a verb that is not success; the message names the thing, the value and the
/// remedy.</summary>
/// <param name="exit">The CLI's exit code.</param>
/// <param name="code">A stable word for scripts.</param>
/// <param name="message">For people.</param>
public sealed class ControlException(ControlExit exit, string code, string message) : Exception(message)
{
    /// <summary>The CLI's exit code.</summary>
    public ControlExit Exit => exit;

    /// <summary>A stable word for scripts.</summary>
    public string Code => code;

    /// <summary>The words of the command are wrong.</summary>
    public static ControlException Usage(string code, string message) => new(ControlExit.Usage, code, message);

    /// <summary>The service's sandbox, or this machine, keeps the daemon from writing there.</summary>
    public static ControlException NotWritable(string reason) => new(ControlExit.Failure, "not-writable", reason);

    /// <summary>The service's sandbox, or this machine, keeps the daemon from reading there.</summary>
    public static ControlException NotReadable(string reason) => new(ControlExit.Failure, "unreadable", reason);
}
