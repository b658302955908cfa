using Grpc.Core;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Connection;

internal static class DaemonErrorMapper
{
    /// <summary>
    /// Converts an RPC error, taking the exit code and error code from its trailers if present, and otherwise from its
    /// gRPC status.
    /// </summary>
    public static CliException From(RpcException error)
    {
        var (exitCode, code) = FromStatus(error.StatusCode);
        if (error.Trailers.GetValue("weightswarm-exit") is { } number && TryParseExitCode(number, out var reported))
            exitCode = reported;
        return CliException.FromDaemon(
            exitCode, error.Trailers.GetValue("weightswarm-code") ?? code.ToName(), GetMessage(error));
    }

    /// <summary>Returns an RPC or CLI error as a <see cref="CliException"/>; null for any other exception.</summary>
    public static CliException? TryFrom(Exception e) => e is RpcException failed ? From(failed) : e as CliException;

    /// <summary>Creates the error for a command's stream that ended normally without a result.</summary>
    public static CliException NoResult(string command) => new(ExitCode.Failure, ErrorCode.NoResult,
        $"the daemon finished '{command}' without a result; see its log for details");

    private static string GetMessage(RpcException error) => error.Status switch
    {
        // The status was created on the client side, and its detail is not meant for users.
        { DebugException: { } cause } => $"the connection to the daemon failed: {cause.GetBaseException().Message}",
        { StatusCode: StatusCode.Unimplemented } =>
            "the running daemon is too old for this command: restart it, for example with 'sudo systemctl restart " +
            "weightswarm'",
        { Detail: { Length: > 0 } detail } => detail,
        _ => $"the daemon returned {error.StatusCode}",
    };

    private static bool TryParseExitCode(string number, out ExitCode exitCode)
    {
        exitCode = default;
        if (!int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var value)) return false;
        exitCode = (ExitCode)value;
        // Ignore 0, and exit codes from a newer daemon that this version does not know.
        return value != 0 && Enum.IsDefined(exitCode);
    }

    private static (ExitCode Exit, ErrorCode Code) FromStatus(StatusCode status) => status switch
    {
        StatusCode.Unavailable => (ExitCode.DaemonUnreachable, ErrorCode.DaemonUnreachable),
        StatusCode.InvalidArgument => (ExitCode.Usage, ErrorCode.InvalidArgument),
        StatusCode.NotFound => (ExitCode.NotFound, ErrorCode.NotFound),
        StatusCode.PermissionDenied or StatusCode.FailedPrecondition => (ExitCode.Refused, ErrorCode.Refused),
        StatusCode.DataLoss => (ExitCode.VerificationFailed, ErrorCode.VerificationFailed),
        StatusCode.DeadlineExceeded => (ExitCode.Incomplete, ErrorCode.TimedOut),
        StatusCode.Cancelled => (ExitCode.Interrupted, ErrorCode.Interrupted),
        _ => (ExitCode.Failure, ErrorCode.Failure),
    };
}
