using WeightSwarm.Benchmarks.Speed;

namespace WeightSwarm.Benchmarks.Idle;

/// <summary>Runs Syncthing in closed network namespaces.</summary>
internal static class Syncthing
{
    public const string Program = "/usr/bin/syncthing";

    public static string Version => Command.GetOutput(Program, "--version").Split(' ')[1];

    /// <summary>Creates a node's key, and returns its device id.</summary>
    public static string CreateIdentity(IdleMachine machine)
    {
        string[] command = ["netns", "exec", machine.Namespace, Program];
        Command.GetOutput(
            "/usr/sbin/ip", [.. command, "generate", "--home", machine.Disk.Folder, "--no-default-folder"]);
        return Command.GetOutput("/usr/sbin/ip", [.. command, "serve", "--home", machine.Disk.Folder, "--device-id"])
            .Trim();
    }

    /// <summary>
    /// Starts a node that shares its data folder with the devices. Timers are the defaults. Everything that needs
    /// public servers is off, so that Syncthing is not charged for retries.
    /// </summary>
    public static PeerProcess Start(IdleMachine machine, IReadOnlyList<(string Id, string Address)> devices)
    {
        var shares = devices.Select(device => $"<device id='{device.Id}'/>");
        var addresses = devices.Select(
            device => $"<device id='{device.Id}'><address>tcp://{device.Address}:22000</address></device>");
        File.WriteAllText(Path.Combine(machine.Disk.Folder, "config.xml"), $"""
            <configuration version="36">
              <folder id="models" path="{machine.Data}" rescanIntervalS="3600" fsWatcherEnabled="true"
                      fsWatcherDelayS="10">{string.Concat(shares)}</folder>
              {string.Concat(addresses)}
              <gui enabled="true"><address>127.0.0.1:8384</address></gui>
              <options>
                <globalAnnounceEnabled>false</globalAnnounceEnabled>
                <relaysEnabled>false</relaysEnabled>
                <stunKeepaliveStartS>0</stunKeepaliveStartS>
                <crashReportingEnabled>false</crashReportingEnabled>
                <urAccepted>-1</urAccepted>
              </options>
            </configuration>
            """);
        // Without STMONITORED, the process would only supervise a child that does the work.
        return new PeerProcess(
            "/usr/sbin/ip", "netns", "exec", machine.Namespace, "env", "STMONITORED=yes", Program, "serve",
            "--home", machine.Disk.Folder, "--no-browser", "--no-restart", "--no-upgrade");
    }
}
