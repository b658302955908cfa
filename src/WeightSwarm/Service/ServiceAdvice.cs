namespace WeightSwarm.Cli.Service;

/// <summary>How to start and restart the system service on a machine, with or without systemd.</summary>
internal static class ServiceAdvice
{
    private const string Install = "sudo weightswarm service install";

    /// <summary>Returns the words that follow "start it with".</summary>
    public static string Start(HostMachine machine)
    {
        var isInstalled = new ServiceInstaller(machine, _ => { }, CancellationToken.None).IsInstalled;
        if (machine.HasSystemd) return isInstalled ? "`sudo systemctl start weightswarm`" : $"`{Install}`";
        var command = isInstalled ? GetRunCommand(machine) : $"{Install} && {GetRunCommand(machine)}";
        return $"`{command}` in another terminal. This machine has no systemd, so also add the daemon to its " +
            "startup scripts";
    }

    /// <summary>Returns the words that follow "restart it:".</summary>
    public static string Restart(HostMachine machine) => machine.HasSystemd
        ? "`sudo systemctl restart weightswarm`"
        : $"end the daemon's process, then run `{GetRunCommand(machine)}`";

    private static string GetRunCommand(HostMachine machine) =>
        $"sudo runuser -u {ServiceInstaller.User} -- {new InstalledProgramFiles(machine, _ => { }).ExecutablePath} " +
        $"--state {SystemdServiceUnit.StateFolder} daemon";
}
