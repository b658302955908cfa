using WeightSwarm.Node.Hosting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>Diagnoses the systemd service, and why the daemon is unreachable. Changes nothing.</summary>
internal sealed class SystemdServiceCheck(HostMachine machine, string folder, CancellationToken cancellation)
{
    private readonly ServiceInstaller _installer = new(machine, _ => { }, cancellation);

    /// <summary>Whether the daemon is the system service, under systemd.</summary>
    private bool IsService => folder == StateFolder.SystemPath && machine.HasSystemd && _installer.IsInstalled;

    /// <summary>The remedy for a daemon that must be restarted, whether or not it is the system service.</summary>
    public string RestartRemedy => IsService
        ? "Restart it: `sudo systemctl restart weightswarm`; its log is in `sudo journalctl -u weightswarm`"
        : ContainerEnvironment.IsCurrent ? ContainerEnvironment.RestartAdvice
        : folder == StateFolder.SystemPath && _installer.IsInstalled ? $"Restart it: {ServiceAdvice.Restart(machine)}"
        : $"End the daemon's process, then start it as you did before, for example with `{ForegroundCommand}`";

    private string ForegroundCommand => $"weightswarm --state {ShellQuoting.Quote(folder)} daemon";

    /// <summary>Warns if the service will not start at boot.</summary>
    public async Task<IReadOnlyList<Diagnostic>> CheckEnabledAsync() =>
        IsService && await _installer.QueryAsync("is-enabled") == "disabled"
            ? [new Diagnostic(
                DiagnosticKinds.NotEnabled, "", "The service does not start at boot",
                "To enable it: `sudo systemctl enable weightswarm`")]
            : [];

    /// <summary>Determines from the connection error why the daemon is unreachable.</summary>
    public async Task<Diagnostic> DiagnoseUnreachableAsync(CommandException error)
    {
        if (ContainerEnvironment.IsCurrent) return DiagnoseContainer(error);
        if (error.Code == ErrorCode.DaemonNotPermitted)
            return new Diagnostic(
                DiagnosticKinds.NotPermitted, folder, $"You do not have permission to control the daemon for {folder}",
                folder == StateFolder.SystemPath
                    ? $"Join the service's group and log in again: `sudo usermod -aG {ServiceInstaller.User} " +
                        $"{Environment.UserName}`"
                    : "The daemon belongs to another user. To check it as root: `sudo weightswarm --state " +
                        $"{ShellQuoting.Quote(folder)} doctor`");
        if (IsService) return await DiagnoseServiceAsync();
        var start = folder == StateFolder.SystemPath ? ServiceAdvice.Start(machine) : $"`{ForegroundCommand}`";
        if (DaemonFailureRecord.Read(folder) is { } failure)
            return DescribeFailure(failure, $"Then start the daemon as you did before, for example with {start}");
        return new Diagnostic(
            DiagnosticKinds.DaemonDown, folder, Directory.Exists(folder)
                ? $"No daemon is running for {folder}, so nothing is being shared or monitored"
                : $"There is no node on this machine: the state folder {folder} does not exist",
            $"Start one with {start}");
    }

    /// <summary>Returns the state folder's problems, or null if this user cannot read it.</summary>
    public IReadOnlyList<Diagnostic>? CheckStateFolder()
    {
        try
        {
            return Directory.Exists(folder) ? [.. StateFolderCheck.FindProblems(folder)] : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private Diagnostic DiagnoseContainer(CommandException error)
    {
        if (error.Code == ErrorCode.DaemonNotPermitted)
            return new Diagnostic(
                DiagnosticKinds.NotPermitted, folder, $"You do not have permission to control the daemon for {folder}",
                ContainerEnvironment.UserAdvice);
        if (DaemonFailureRecord.Read(folder) is { } failure)
            return DescribeFailure(failure, ContainerEnvironment.StartAdvice);
        return new Diagnostic(
            DiagnosticKinds.DaemonDown, folder,
            $"No daemon is running for {folder}, so nothing is being shared or monitored",
            ContainerEnvironment.StartAdvice);
    }

    private async Task<Diagnostic> DiagnoseServiceAsync()
    {
        const string Start =
            "with `sudo systemctl restart weightswarm`; see `sudo journalctl -u weightswarm` for details";
        var state = await _installer.QueryAsync("is-active");
        var failure = DaemonFailureRecord.Read(folder);
        // systemd also reports "activating" while it waits to retry a failed start.
        var hasFailed =
            state == "failed" || (state == "activating" && (failure is not null || await IsWaitingToRestartAsync()));
        if (!hasFailed && state is ("active" or "activating"))
            return new Diagnostic(
                DiagnosticKinds.DaemonUnresponsive, folder,
                $"The service is {state} but is not responding on its socket",
                "If this lasts more than a few minutes: `sudo systemctl restart weightswarm`");
        var logged = hasFailed ? await ReadLastLogLineAsync() : "";
        // An invalid command line or an unwritable state folder leaves no record, or that of an earlier start.
        if (failure is not null && (!logged.StartsWith("weightswarm: ", StringComparison.Ordinal)
            || logged.Contains(failure.Cause, StringComparison.Ordinal)))
            return DescribeFailure(failure, $"Then start the service {Start}");
        return new Diagnostic(
            DiagnosticKinds.DaemonDown, folder, hasFailed
                ? $"The service has failed{(logged.Length > 0 ? $"; last log line: {logged}" : "")}"
                : "The service is stopped, so nothing is being shared or monitored",
            $"Start it {Start}");
    }

    private async Task<bool> IsWaitingToRestartAsync()
    {
        var result = await machine.Run(
            "systemctl", ["show", "--property=SubState", "--value", SystemdServiceUnit.Name], cancellation);
        return result.Output.StartsWith("auto-restart", StringComparison.Ordinal);
    }

    // The option -u would add systemd's own lines, which come last and name no cause.
    private async Task<string> ReadLastLogLineAsync()
    {
        var result = await machine.Run(
            "journalctl", [$"_SYSTEMD_UNIT={SystemdServiceUnit.Name}", "-n", "1", "-o", "cat", "-q"], cancellation);
        return result.Code == 0 ? result.Output : "";
    }

    private Diagnostic DescribeFailure(DaemonFailureRecord failure, string start) => new(
        DiagnosticKinds.DaemonDown, folder,
        $"Nothing is being shared or monitored, because the daemon for {folder} failed: {failure.Cause.TrimEnd('.')}",
        $"{(failure.Remedy.Length > 0 ? failure.Remedy : "Correct that")}. {start}")
    {
        SinceMs = failure.AtMs,
    };
}
