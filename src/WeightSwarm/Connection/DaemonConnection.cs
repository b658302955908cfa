using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Connection;

/// <summary>A gRPC connection to a daemon over the Unix control socket in its state folder.</summary>
internal sealed class DaemonConnection(
    GrpcChannel channel, string socketPath, TimeProvider clock, CancellationToken cancellation) : IDisposable
{
    // Unary calls are served from the daemon's current state; long operations use streaming calls.
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// An absolute path that the daemon's user owns: the control socket, or the state folder if this process has no
    /// permission to look inside it.
    /// </summary>
    public string SocketPath => socketPath;

    public V1.Control.ControlClient Client { get; } = new(channel);

    /// <summary>Connects to the daemon. Probes the socket first, to tell a stopped daemon from a failing one.</summary>
    /// <param name="stateFolder">The absolute path of the daemon's state folder.</param>
    /// <param name="startService">Says how to start the system service, in words that follow "start it with".</param>
    /// <param name="clock">The clock for the deadlines of calls.</param>
    /// <param name="cancellation">Cancels connecting, and the calls.</param>
    /// <exception cref="CommandException">The daemon is unreachable.</exception>
    public static async Task<DaemonConnection> OpenAsync(
        string stateFolder, Func<string> startService, TimeProvider clock, CancellationToken cancellation)
    {
        var path = GetSocketPath(stateFolder);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied
            && stateFolder == StateFolder.SystemPath && SupplementaryGroupConnector.IsAvailable)
        {
            return await OpenAsNewMemberAsync(path, startService, clock, cancellation);
        }
        catch (SocketException e)
        {
            throw CreateUnreachableError(stateFolder, path, e.SocketErrorCode, startService);
        }
        return new DaemonConnection(ControlChannel.Open(path), path, clock, cancellation);
    }

    private static async Task<DaemonConnection> OpenAsNewMemberAsync(
        string path, Func<string> startService, TimeProvider clock, CancellationToken cancellation)
    {
        try
        {
            await using var probe = await SupplementaryGroupConnector.ConnectAsync(cancellation);
        }
        catch (SocketException e)
        {
            throw CreateUnreachableError(StateFolder.SystemPath, path, e.SocketErrorCode, startService);
        }
        return new DaemonConnection(
            ControlChannel.Open(SupplementaryGroupConnector.ConnectAsync),
            SymlinkPathResolver.Resolve(StateFolder.SystemPath),
            clock, cancellation);
    }

    /// <summary>
    /// Refuses a daemon of an earlier minor version, which would ignore the options and guards that it does not know.
    /// </summary>
    /// <param name="getRemedy">Returns a sentence that says how to restart the daemon.</param>
    /// <exception cref="CommandException">The daemon is too old.</exception>
    public async Task CheckVersionAsync(Func<string> getRemedy)
    {
        try
        {
            var reply = await Client.ShowVersionAsync(new(), Unary());
            if (!Version.TryParse(reply.Version, out var running) || !Version.TryParse(DaemonVersion.Text, out var own)
                || running >= new Version(own.Major, own.Minor)) return;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            // Daemons before 0.8 lack the call.
        }
        throw new CommandException(
            ErrorCode.OldDaemon,
            $"the running daemon is older than this program ({DaemonVersion.Text}), so nothing was done. " +
            getRemedy());
    }

    /// <summary>Options for a unary call: cancelled with the command, with the default timeout.</summary>
    public CallOptions Unary() => Unary(_timeout);

    public CallOptions Unary(TimeSpan timeout) =>
        new(deadline: clock.GetUtcNow().UtcDateTime + timeout, cancellationToken: cancellation);

    /// <summary>Options for a call made after Ctrl-C: it ignores the cancellation and times out after 10 s.</summary>
    public CallOptions UnaryAfterInterrupt() =>
        Unary(TimeSpan.FromSeconds(10)).WithCancellationToken(CancellationToken.None);

    /// <summary>Options for a streaming call, which has no timeout.</summary>
    public CallOptions Streaming() => new(cancellationToken: cancellation);

    public void Dispose() => channel.Dispose();

    private static string GetSocketPath(string stateFolder)
    {
        try
        {
            return StateFolder.GetControlSocketPath(stateFolder);
        }
        catch (DaemonSetupException e)
        {
            throw new CommandException(ErrorCode.StateFolderPathTooLong, e.Message);
        }
    }

    private static CommandException CreateUnreachableError(
        string stateFolder, string path, SocketError error, Func<string> startService)
    {
        if (ContainerEnvironment.IsCurrent)
            return new CommandException(
                error == SocketError.AccessDenied ? ErrorCode.DaemonNotPermitted : ErrorCode.DaemonUnreachable,
                $"cannot connect to the daemon at '{path}' ({DescribeError(error)}). " +
                (error == SocketError.AccessDenied
                    ? ContainerEnvironment.UserAdvice : ContainerEnvironment.StartAdvice));
        var isSystem = stateFolder == StateFolder.SystemPath;
        if (error == SocketError.AccessDenied)
            return new CommandException(ErrorCode.DaemonNotPermitted,
                $"you do not have permission to control the daemon for '{stateFolder}': use sudo, or "
                + (isSystem
                    ? "get access with `sudo weightswarm setup`. To just join the daemon's group, run " +
                        $"`sudo usermod -aG {StateFolder.SystemUser} {Environment.UserName}` and log in again"
                    : $"run as the user who owns '{path}'"));
        var start = isSystem
            ? startService()
            : $"'weightswarm --state {ShellQuoting.Quote(stateFolder)} daemon', or use the system service with " +
                $"--state {StateFolder.SystemPath}";
        return new CommandException(ErrorCode.DaemonUnreachable,
            $"cannot connect to the daemon at '{path}' ({DescribeError(error)}): start it with {start}");
    }

    private static string DescribeError(SocketError error) => error switch
    {
        SocketError.AccessDenied => "permission denied",
        SocketError.ConnectionRefused => "connection refused",
        SocketError.AddressNotAvailable => "no such socket",
        _ => error.ToString(),
    };
}
