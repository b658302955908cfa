using WeightSwarm.Cli.Connection;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli.Service;

/// <summary>What the command itself finds out of a daemon that does not answer, and of the service that is to start
/// it. Changes nothing.</summary>
/// <param name="machine">Where it is to run.</param>
/// <param name="folder">Its state folder.</param>
/// <param name="cancellation">Ends the programs that are asked.</param>
internal sealed class ServiceLook(Machine machine, string folder, CancellationToken cancellation)
{
    private readonly ServiceInstaller _installer = new(machine, _ => { }, cancellation);

    /// <summary>Whether the daemon that is meant is the system service.</summary>
    private bool IsService => folder == StateFolder.OfSystem && _installer.IsInstalled;

    /// <summary>What a service that runs now does with the next start of the machine.</summary>
    public async Task<IReadOnlyList<Trouble>> LookAheadAsync() =>
        IsService && await _installer.AskAsync("is-enabled") == "disabled"
            ? [new Trouble(
                TroubleKinds.NotEnabled, "", "The service does not start with the machine",
                "If it is to: `sudo systemctl enable weightswarm`")]
            : [];

    /// <summary>Why no daemon answers.</summary>
    /// <param name="error">What the socket said.</param>
    public async Task<Trouble> WhyDownAsync(CliException error)
    {
        if (error.Code == DaemonConnection.NotPermitted)
            return new Trouble(
                TroubleKinds.NotPermitted, folder, $"The daemon of {folder} does not let you command it",
                folder == StateFolder.OfSystem
                    ? "Join its group, and log in again: `sudo usermod -aG " +
                        $"{ServiceInstaller.User} {Environment.UserName}`"
                    : $"It belongs to another user: `sudo weightswarm --state {ShellText.Word(folder)} doctor`");
        if (IsService) return await WhyServiceDownAsync();
        var start = folder == StateFolder.OfSystem ? "sudo weightswarm service install"
            : $"weightswarm --state {ShellText.Word(folder)} daemon";
        return new Trouble(
            TroubleKinds.DaemonDown, folder, Directory.Exists(folder)
                ? $"No daemon runs on {folder}, so nothing is served or watched"
                : $"There is no node on this machine: the state folder {folder} is not there",
            $"Start one with `{start}`");
    }

    /// <summary>What is wrong with the state folder; null when this user may not look.</summary>
    public IReadOnlyList<Trouble>? LookAtFolder()
    {
        try
        {
            return Directory.Exists(folder) ? [.. StateFolderLook.At(folder)] : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task<Trouble> WhyServiceDownAsync()
    {
        var state = await _installer.AskAsync("is-active");
        if (state is "active" or "activating")
            return new Trouble(
                TroubleKinds.DaemonSilent, folder, $"The service is {state}, and does not answer on its socket",
                "If that stays so for minutes: `sudo systemctl restart weightswarm`");
        var said = machine.HasSystemd
            ? await machine.Run("journalctl", ["-u", ServiceUnit.Name, "-n", "1", "-o", "cat", "-q"], cancellation)
            : new ProgramResult(0, "");
        return new Trouble(
            TroubleKinds.DaemonDown, folder, state == "failed"
                ? $"The service has failed{(said.Output.Length > 0 ? $"; its last word: {said.Output}" : "")}"
                : "The service is stopped, so nothing is served or watched",
            "Start it with `sudo systemctl restart weightswarm`; `journalctl -u weightswarm` says more");
    }
}
