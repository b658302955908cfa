using System.Net.Sockets;

namespace WeightSwarm.Node.Hosting;

/// <summary>The result of notifying systemd.</summary>
public enum SystemdNotifyResult
{
    /// <summary>The datagram was sent.</summary>
    Sent,
    /// <summary>No service manager requested notifications.</summary>
    Disabled,
    /// <summary>The notification was not sent because systemd's socket is gone or full. This is not fatal.</summary>
    Failed,
}

/// <summary>
/// Reports the daemon's state to systemd with the sd_notify(3) protocol: one datagram of NAME=VALUE lines to
/// $NOTIFY_SOCKET. Thread-safe.
/// </summary>
/// <param name="address">$NOTIFY_SOCKET; empty disables notifications. A leading '@' denotes Linux's abstract
/// namespace.</param>
/// <param name="watchdog">See <see cref="WatchdogTimeout"/>.</param>
public sealed class SystemdNotifier(string address, TimeSpan? watchdog)
{
    /// <summary>Creates a notifier from this process's $NOTIFY_SOCKET, $WATCHDOG_USEC and $WATCHDOG_PID.</summary>
    internal static SystemdNotifier FromEnvironment() =>
        FromEnvironment(Environment.GetEnvironmentVariable, Environment.ProcessId);

    internal static SystemdNotifier FromEnvironment(Func<string, string?> environment, int processId)
    {
        TimeSpan? watchdog = null;
        var isForUs = environment("WATCHDOG_PID") is not { Length: > 0 } pid ||
            pid == processId.ToString(CultureInfo.InvariantCulture);
        if (isForUs && long.TryParse(environment("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out var us) && us > 0)
            watchdog = TimeSpan.FromMicroseconds(us);
        return new SystemdNotifier(environment("NOTIFY_SOCKET") ?? "", watchdog);
    }

    /// <summary>
    /// Time without <see cref="PingWatchdog"/> after which systemd kills the daemon, or null if the watchdog is off.
    /// Ping at half this interval.
    /// </summary>
    internal TimeSpan? WatchdogTimeout => watchdog;

    /// <summary>Sends READY=1 and a status line, once the configuration, database and sockets are up.</summary>
    internal SystemdNotifyResult NotifyReady(string status) => Send($"READY=1\nSTATUS={ToSingleLine(status)}");

    /// <summary>Sets the line that `systemctl status` shows.</summary>
    internal SystemdNotifyResult NotifyStatus(string status) => Send($"STATUS={ToSingleLine(status)}");

    /// <summary>Sends STOPPING=1.</summary>
    public SystemdNotifyResult NotifyStopping() => Send("STOPPING=1");

    internal SystemdNotifyResult PingWatchdog() => Send("WATCHDOG=1");

    private SystemdNotifyResult Send(string message)
    {
        if (address.Length == 0) return SystemdNotifyResult.Disabled;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.Blocking = false;
            var path = address[0] == '@' ? string.Concat("\0", address.AsSpan(1)) : address;
            socket.SendTo(Encoding.UTF8.GetBytes(message), new UnixDomainSocketEndPoint(path));
            return SystemdNotifyResult.Sent;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return SystemdNotifyResult.Failed;
        }
    }

    private static string ToSingleLine(string text) => text.ReplaceLineEndings(" ");
}
