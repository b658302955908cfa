using Grpc.Core;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Connection;

internal static class DaemonErrorMapper
{
    /// <summary>
    /// Converts an RPC error, taking the exit code and error code from its trailers if present, and otherwise from its
    /// gRPC status.
    /// </summary>
    public static CommandException From(RpcException error)
    {
        var code = FromStatus(error.StatusCode);
        var exitCode = CommandException.GetExitCode(code);
        if (error.Trailers.GetValue("weightswarm-exit") is { } number && TryParseExitCode(number, out var reported))
            exitCode = reported;
        return CommandException.FromDaemon(
            exitCode, error.Trailers.GetValue("weightswarm-code") ?? code.ToName(), GetMessage(error));
    }

    /// <summary>Returns an RPC error or an expected failure; null for any other exception.</summary>
    public static CommandException? TryFrom(Exception e) =>
        e is RpcException failed ? From(failed) : e as CommandException;

    /// <summary>Creates the error for a command's stream that ended normally without a result.</summary>
    public static CommandException NoResult(string command) => new(
        ErrorCode.NoResult, $"the daemon finished '{command}' without a result; see its log for details");

    private static string GetMessage(RpcException error) => error.Status switch
    {
        // The status was created on the client side, and its detail is not meant for users.
        { DebugException: { } cause } => $"the connection to the daemon failed: {cause.GetBaseException().Message}",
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

    private static ErrorCode FromStatus(StatusCode status) => status switch
    {
        StatusCode.Unavailable => ErrorCode.DaemonUnreachable,
        StatusCode.InvalidArgument => ErrorCode.InvalidArgument,
        StatusCode.NotFound => ErrorCode.NotFound,
        StatusCode.PermissionDenied or StatusCode.FailedPrecondition => ErrorCode.Refused,
        StatusCode.DataLoss => ErrorCode.VerificationFailed,
        StatusCode.DeadlineExceeded => ErrorCode.TimedOut,
        StatusCode.Cancelled => ErrorCode.Interrupted,
        _ => ErrorCode.Failure,
    };
}
