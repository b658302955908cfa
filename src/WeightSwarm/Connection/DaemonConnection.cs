using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli.Connection;

/// <summary>A connection to the daemon of a state folder, over its control socket.</summary>
internal sealed class DaemonConnection : IDisposable
{
    /// <summary>The code of the error where the socket is another user's.</summary>
    public const string NotPermitted = "daemon-not-permitted";

    // Every answer but those of `add` and `restore`, which are streams, comes from what the daemon already knows.
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(2);

    private readonly GrpcChannel _channel;
    private readonly TimeProvider _clock;
    private readonly CancellationToken _cancellation;

    private DaemonConnection(string socket, TimeProvider clock, CancellationToken cancellation)
    {
        SocketPath = socket;
        _clock = clock;
        _cancellation = cancellation;
        _channel = ControlChannel.Open(socket);
        Client = new V1.Control.ControlClient(_channel);
    }

    /// <summary>The control socket's absolute path; it belongs to the user that the daemon runs as.</summary>
    public string SocketPath { get; }

    /// <summary>The daemon's service.</summary>
    public V1.Control.ControlClient Client { get; }

    /// <summary>Connects; knocks first, so that a daemon that is not there is told from one that fails.</summary>
    /// <exception cref="CliException">No daemon answers.</exception>
    public static async Task<DaemonConnection> OpenAsync(
        string stateFolder, TimeProvider clock, CancellationToken cancellation)
    {
        var path = SocketOf(stateFolder);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
        }
        catch (SocketException e)
        {
            throw Unreachable(stateFolder, path, e.SocketErrorCode);
        }
        return new DaemonConnection(path, clock, cancellation);
    }

    /// <summary>The options of a call with one answer: cancelled with the command, and never without an end.</summary>
    public CallOptions Unary() => Unary(_patience);

    /// <summary>The same, with an end so soon.</summary>
    public CallOptions Unary(TimeSpan patience) =>
        new(deadline: _clock.GetUtcNow().UtcDateTime + patience, cancellationToken: _cancellation);

    /// <summary>Options for a call made after Ctrl-C: it ignores the cancellation and times out after 10 s.</summary>
    public CallOptions UnaryAfterInterrupt() =>
        Unary(TimeSpan.FromSeconds(10)).WithCancellationToken(CancellationToken.None);

    /// <summary>The options of a call that streams its progress: as long as it takes.</summary>
    public CallOptions Streaming() => new(cancellationToken: _cancellation);

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();

    private static string SocketOf(string stateFolder)
    {
        try
        {
            return StateFolder.ControlSocketOf(stateFolder);
        }
        catch (SetupException e)
        {
            throw new CliException(ExitCode.Usage, "state-folder-path-too-long", e.Message);
        }
    }

    private static CliException Unreachable(string stateFolder, string path, SocketError error)
    {
        var isSystem = stateFolder == StateFolder.OfSystem;
        if (error == SocketError.AccessDenied)
        {
            var join = $"sudo usermod -aG {StateFolder.SystemUser} {Environment.UserName}";
            return new CliException(ExitCode.DaemonUnreachable, NotPermitted,
                $"you may not command the daemon of '{stateFolder}': use sudo, or "
                + (isSystem ? $"join its group with '{join}' and log in again" : $"be the user who owns '{path}'"));
        }
        var start = isSystem
            ? "'sudo systemctl start weightswarm'"
            : $"'weightswarm --state {ShellText.Word(stateFolder)} daemon', "
                + $"or reach the system's with --state {StateFolder.OfSystem}";
        return new CliException(ExitCode.DaemonUnreachable, "daemon-unreachable",
            $"no daemon answers on '{path}' ({Cause(error)}): start it with {start}");
    }

    private static string Cause(SocketError error) => error switch
    {
        SocketError.ConnectionRefused => "nobody listens there",
        SocketError.AddressNotAvailable => "there is no such socket",
        _ => error.ToString(),
    };
}
