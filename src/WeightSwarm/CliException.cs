namespace WeightSwarm.Cli;

/// <summary>An expected failure, with a message for the user, and an error code and exit code for scripts.</summary>
internal sealed class CliException(ExitCode exitCode, string code, string message) : Exception(message)
{
    public ExitCode ExitCode { get; } = exitCode;

    /// <summary>Stable error code in kebab-case.</summary>
    public string Code { get; } = code;

    /// <summary>Additional details, printed one per line below the message.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>Creates the error for an invalid command line or answer.</summary>
    public static CliException Usage(string message) => new(ExitCode.Usage, "usage", message);
}
