namespace WeightSwarm.Platform.Runtime;

/// <summary>The reason a command failed. The values are the CLI's exit codes.</summary>
public enum CommandExitCode
{
    /// <summary>A general failure.</summary>
    Failure = 1,
    /// <summary>Invalid command line.</summary>
    Usage = 2,
    /// <summary>No such model, folder or node.</summary>
    NotFound = 3,
    /// <summary>A rule, a permission or the node's current state does not allow the command.</summary>
    Refused = 5,
    /// <summary>Verification failed.</summary>
    VerificationFailed = 6,
    /// <summary>The command timed out, or some of the data it needs is unavailable.</summary>
    Incomplete = 7,
    /// <summary>Not enough free space.</summary>
    NoSpace = 8,
}

/// <summary>An expected command failure, with an exit code, a stable error code for scripts and a message.</summary>
public class CommandException(CommandExitCode exit, ErrorCode code, string message) : Exception(message)
{
    /// <summary>The CLI's exit code.</summary>
    public CommandExitCode Exit => exit;

    /// <summary>A stable error code for scripts.</summary>
    public ErrorCode Code => code;

    /// <summary>Creates an error for an invalid command line.</summary>
    public static CommandException Usage(ErrorCode code, string message) => new(CommandExitCode.Usage, code, message);

    /// <summary>Creates an error for a path that the sandbox or the system does not let the daemon write.</summary>
    public static CommandException NotWritable(string reason) =>
        new(CommandExitCode.Failure, ErrorCode.NotWritable, reason);

    /// <summary>Creates an error for a path that the sandbox or the system does not let the daemon read.</summary>
    public static CommandException NotReadable(string reason) =>
        new(CommandExitCode.Failure, ErrorCode.Unreadable, reason);
}
