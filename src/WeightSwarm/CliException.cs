using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli;

/// <summary>An expected failure, with a message for the user, and an error code and exit code for scripts.</summary>
internal sealed class CliException : Exception
{
    public CliException(ExitCode exitCode, ErrorCode code, string message) : this(exitCode, code.ToName(), message)
    {
    }

    /// <summary>Repeats an error with another message.</summary>
    public CliException(CliException cause, string message) : this(cause.ExitCode, cause.CodeName, message)
    {
    }

    private CliException(ExitCode exitCode, string codeName, string message) : base(message) =>
        (ExitCode, CodeName) = (exitCode, codeName);

    public ExitCode ExitCode { get; init; }

    /// <summary>The error code as scripts see it.</summary>
    public string CodeName { get; }

    /// <summary>The error code; null if only a newer daemon knows it.</summary>
    public ErrorCode? Code => EnumNames.Parse<ErrorCode>(CodeName);

    /// <summary>Additional details, printed one per line below the message.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>Creates the error for an invalid command line or answer.</summary>
    public static CliException Usage(string message) => new(ExitCode.Usage, ErrorCode.Usage, message);

    /// <summary>Passes on the daemon's error, whose code this version need not know.</summary>
    public static CliException FromDaemon(ExitCode exitCode, string codeName, string message) =>
        new(exitCode, codeName, message);
}
