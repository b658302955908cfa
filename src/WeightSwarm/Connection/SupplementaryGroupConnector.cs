using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli.Connection;

/// <summary>
/// Connects to the system service for a user who joined its group after logging in, and whose processes therefore lack
/// that group. This process creates a socket and starts a helper under sg(1), which checks the membership and applies
/// the group. The helper inherits the socket and connects it. The command itself does not run under sg, because the
/// files that it creates would get the service's group.
/// </summary>
internal static class SupplementaryGroupConnector
{
    /// <summary>
    /// The first command-line argument of the helper process that connects a socket to the daemon for its parent. The
    /// second argument is the socket's file descriptor.
    /// </summary>
    public const string ChildArgument = "--connect-inherited-socket";

    private const string Sg = "/usr/bin/sg", ProgramVariable = "WEIGHTSWARM_PROGRAM";
    private const int UnixFamily = 1, StreamType = 1; // AF_UNIX, SOCK_STREAM
    private const int NoSuchFile = 2, NoListener = 111; // ENOENT, ECONNREFUSED

    // The child's exit codes. They differ from those of sg and the shell.
    private const int Connected = 0, Refused = 10, Missing = 11, Denied = 12;

    /// <summary>
    /// Whether sg(1) is installed and lets this user switch to the service's group without a password.
    /// </summary>
    public static bool IsAvailable =>
        File.Exists(Sg) && File.Exists("/etc/group") && IsMember(File.ReadLines("/etc/group"), Environment.UserName);

    /// <summary>Whether the lines of group(5) list the user in the service's group.</summary>
    internal static bool IsMember(IEnumerable<string> groups, string user) => user.Length > 0 && groups.Any(
        line => line.Split(':') is [StateFolder.SystemUser, _, _, var members] && members.Split(',').Contains(user));

    /// <exception cref="SocketException">The daemon is not running, or the membership could not be applied.</exception>
    public static async ValueTask<Stream> ConnectAsync(CancellationToken cancellation)
    {
        // A socket from .NET would be closed on exec.
        var descriptor = CreateSocket(UnixFamily, StreamType, 0);
        if (descriptor < 0) throw new SocketException((int)SocketError.TooManyOpenSockets);
        var handle = new SafeSocketHandle(descriptor, ownsHandle: true);
        try
        {
            var code = await RunChildAsync(descriptor, cancellation);
            return code == Connected ? new NetworkStream(new Socket(handle), ownsSocket: true)
                : throw new SocketException((int)(code switch
                {
                    Refused => SocketError.ConnectionRefused,
                    Missing => SocketError.AddressNotAvailable,
                    _ => SocketError.AccessDenied,
                }));
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Runs in the helper process: connects the socket inherited from its parent to the daemon's control socket.
    /// Returns the helper's exit code.
    /// </summary>
    public static int ConnectInherited(int descriptor)
    {
        var path = StateFolder.GetControlSocketPath(StateFolder.SystemPath);
        var address = new UnixDomainSocketEndPoint(path).Serialize();
        // Closing a Socket could shut the connection down for the parent too.
        return Connect(descriptor, address.Buffer.ToArray(), address.Size) == 0 ? Connected
            : Marshal.GetLastPInvokeError() switch { NoListener => Refused, NoSuchFile => Missing, _ => Denied };
    }

    private static async Task<int> RunChildAsync(int descriptor, CancellationToken cancellation)
    {
        var command = FormattableString.Invariant($"exec \"${ProgramVariable}\" {ChildArgument} {descriptor}");
        var start = new ProcessStartInfo(Sg, [StateFolder.SystemUser, "-c", command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { [ProgramVariable] = Environment.ProcessPath, ["SHELL"] = "/bin/sh" },
        };
        using var child = Process.Start(start) ?? throw new SocketException((int)SocketError.AccessDenied);
        await child.WaitForExitAsync(cancellation);
        return child.ExitCode;
    }

    [DllImport("libc", EntryPoint = "socket")]
    private static extern int CreateSocket(int family, int type, int protocol);

    [DllImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static extern int Connect(int socket, byte[] address, int length);
}
