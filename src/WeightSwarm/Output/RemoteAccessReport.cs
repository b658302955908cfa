using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints how to reach the node from outside its machine or container, and any setup still needed.</summary>
internal static class RemoteAccessReport
{
    public static UserLocation LocateUser(CliSession session)
    {
        // CLIENT PORT SERVER PORT, see sshd(8).
        var (client, server) = session.CallerEnvironment("SSH_CONNECTION")?.Split(' ') is [var from, _, var to, _]
            ? (from, to) : ("", "");
        return new UserLocation
        {
            InContainer = ContainerEnvironment.IsSet(session.Terminal.Environment),
            SshClient = client,
            SshServer = server,
        };
    }

    public static string GetLocalUrl(uint port) => FormattableString.Invariant($"http://127.0.0.1:{port}");

    /// <summary>Prints the dashboards' state. <c>problem</c> is why the remote port is not open, or empty.</summary>
    public static void Print(CliSession session, DashboardReply reply, string problem)
    {
        session.Print(reply, text =>
        {
            text.Field("local", reply.Port == 0 ? "unavailable" : GetLocalUrl(reply.Port));
            text.Field("remote", problem.Length > 0 ? $"unavailable: {problem}"
                : reply.Listen.Length == 0 ? "off" : !reply.HasPassword ? "closed"
                : $"{reply.Url} (listening on {reply.Listen})".TrimStart());
            text.Field("password", (reply.HasPassword ? "set" : "none")
                + (reply.PasswordFile.Length > 0 ? $", from {reply.PasswordFile}" : ""));
            text.Field("token", reply.HasToken ? "set" : "none");
            text.Field("signed in", Plural.Format(reply.Sessions, "browser"));
        });
        if (reply.Port == 0 || problem.Length > 0)
            session.PrintHint("The daemon retries every ten seconds; `weightswarm status` suggests a fix.");
        if (problem.Length == 0) PrintNextSteps(session, reply);
    }

    public static void PrintToken(CliSession session, DashboardReply reply)
    {
        session.Print(new DashboardTokenOutput { Token = reply.Token }, text => text.Unwrapped(reply.Token));
        session.PrintHint(
            $"Send this as a bearer token to {reply.Url}/metrics. It gives read-only access, and is not shown again.");
        PrintNextSteps(session, reply);
    }

    /// <summary>Prints what the user must still do to reach the dashboard from outside, if anything.</summary>
    public static void PrintNextSteps(CliSession session, DashboardReply reply)
    {
        var inContainer = ContainerEnvironment.IsSet(session.Terminal.Environment);
        if (reply.Listen.Length == 0)
            session.PrintHint(inContainer
                ? "To reach the dashboard from outside the container, create the container with "
                    + $"`-e {SettingTable.DashboardListen.Variable}=6894 -p 6894:6894`."
                : "To reach the dashboard from other machines, run `weightswarm dashboard on`.");
        if (!reply.HasPassword && (inContainer || reply.Listen.Length > 0))
            session.PrintHint(reply.PasswordFile.Length == 0
                ? "Remote access needs a password: run `weightswarm dashboard password`."
                : $"Remote access needs a valid password in {reply.PasswordFile}; the daemon's log has the details.");
        else if (inContainer && reply.Url.StartsWith("http://127.0.0.1:", StringComparison.Ordinal))
            session.PrintHint(
                "This address works on the container's host if you publish the port with the same number. On " +
                "another machine, replace 127.0.0.1 with the host's name. To make this command print the host's " +
                $"name, set {SettingTable.DashboardUrl.Variable}.");
        else if (reply is { Listen.Length: > 0, Url.Length: 0 })
            session.PrintHint(
                $"The dashboard listens on {reply.Listen}, but no URL for it is known to work from where you are. If " +
                "you use a reverse proxy, run `weightswarm config set dashboard.url URL`.");
    }

    /// <summary>Prints how programs outside the machine or container reach the model endpoint.</summary>
    public static void PrintEndpointHint(CliSession session, DashboardReply reply)
    {
        var inContainer = ContainerEnvironment.IsSet(session.Terminal.Environment);
        var isOpen = reply is { EndpointUrl.Length: > 0, EndpointPrivate: false };
        if (!inContainer)
        {
            if (isOpen) session.PrintHint($"On other machines, use {reply.EndpointUrl} instead.");
        }
        else if (reply.EndpointPrivate)
            session.PrintHint(
                "This address works only inside the container: this node serves models to the LAN only if it is in a " +
                "public network. Restore the model you need to a volume instead.");
        else if (!isOpen)
            session.PrintHint(
                "This address works only inside the container. For programs outside it, create the container with "
                + $"`-e {SettingTable.LanPort.Variable}=6893 -p 6893:6893`.");
        else if (session.Terminal.OutIsTerminal)
            session.PrintHint(
                "Publish the container's port on its host with the same number. On another machine, put the "
                + "host's name in the address.");
    }
}
