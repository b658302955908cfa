namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// An expected failure, in the daemon or the CLI. It has a message for the user, and an error code and an exit code for
/// scripts.
/// </summary>
public class CommandException : Exception
{
    private const int CodesPerExitCode = 1000;

    /// <summary>Creates an error with the exit code that its <paramref name="code"/> implies.</summary>
    public CommandException(ErrorCode code, string message) : this(GetExitCode(code), code.ToName(), message)
    {
    }

    /// <summary>Repeats an error with another message, and without its details.</summary>
    public CommandException(CommandException cause, string message) : this(cause.ExitCode, cause.CodeName, message)
    {
    }

    private CommandException(ExitCode exitCode, string codeName, string message) : base(message)
    {
        ExitCode = exitCode;
        CodeName = codeName;
        Code = EnumNames.Parse<ErrorCode>(codeName) ?? ErrorCode.Failure;
    }

    /// <summary>The CLI's exit code.</summary>
    public ExitCode ExitCode { get; init; }

    /// <summary>The error code; <see cref="ErrorCode.Failure"/> if only a newer daemon knows it.</summary>
    public ErrorCode Code { get; }

    /// <summary>The error code as scripts see it, even if only a newer daemon knows it.</summary>
    public string CodeName { get; }

    /// <summary>Lines that the CLI prints below the message. The daemon does not send them.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>Returns the exit code that an error code implies.</summary>
    public static ExitCode GetExitCode(ErrorCode code) => (ExitCode)((int)code / CodesPerExitCode);

    /// <summary>Creates the error for an invalid command line or answer that has no code of its own.</summary>
    public static CommandException Usage(string message) => new(ErrorCode.Usage, message);

    /// <summary>Passes on the daemon's error, whose code this version need not know.</summary>
    public static CommandException FromDaemon(ExitCode exitCode, string codeName, string message) =>
        new(exitCode, codeName, message);
}
