using Grpc.Core;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>doctor</c>: diagnoses problems and suggests fixes, even if the daemon is unreachable.</summary>
internal static class DoctorCommand
{
    private const string NetworkUnchecked = "the network, donated folders, ports and clock";

    // A daemon with a hung disk is slow to respond.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(40);

    /// <param name="Diagnostics">Most severe first.</param>
    /// <param name="NotChecked">Descriptions of what could not be checked.</param>
    private sealed record Findings(IReadOnlyList<TroubleInfo> Diagnostics, IReadOnlyList<string> NotChecked);

    private static CommandGuide Guide => new(
        "docs/monitoring.md",
        [
            new("sudo weightswarm doctor", "Find out what is wrong, and how to fix it"),
            new("weightswarm ping", "Only check that the daemon responds, for example in a script"),
        ])
    {
        Note = "It reports the problems that 'status' shows, and also checks the system service. It exits with 11 if " +
            "a problem needs attention.",
    };

    public static Command Create(CommandLine commandLine) => commandLine.Bind(
        new GuidedCommand("doctor", "Diagnose this node, even if its daemon is down", Guide),
        session => RunAsync(session, commandLine.Machine));

    private static async Task<ExitCode> RunAsync(CliSession session, HostMachine machine)
    {
        var (diagnostics, notChecked) = await DiagnoseAsync(session, machine);
        diagnostics = [.. diagnostics.Select(diagnostic => DiagnosticReport.CompleteCommands(session, diagnostic))];
        var needAttention = DiagnosticReport.CountActionable(diagnostics);
        var output = new DoctorOutput
        {
            AllWell = needAttention == 0,
            NeedYou = needAttention,
            Troubles = { diagnostics },
            NotLookedAt = { notChecked },
        };
        session.Print(output, text =>
        {
            DiagnosticReport.WriteSummary(text, diagnostics);
            DiagnosticReport.WriteActionable(text, diagnostics, text.Now);
            DiagnosticReport.WriteNotes(text, diagnostics, text.Now);
            if (notChecked.Count > 0) text.Line();
            foreach (var what in notChecked) text.Hanging("Not checked: ", what);
        });
        return needAttention > 0 ? ExitCode.NeedsAttention : ExitCode.Ok;
    }

    private static async Task<Findings> DiagnoseAsync(CliSession session, HostMachine machine)
    {
        var check = new SystemdServiceCheck(machine, session.DaemonFolder, session.Cancellation);
        var warnings = (await check.CheckEnabledAsync()).Select(DiagnosticMapper.Map);
        try
        {
            using var daemon = await session.ConnectToAnyVersionAsync();
            var reply = await daemon.Client.StatusAsync(new(), daemon.Unary(_timeout));
            return new Findings([.. reply.Troubles, .. CheckDaemonVersion(reply, check), .. warnings], []);
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.DaemonUnreachable)
        {
            var folder = check.CheckStateFolder();
            var settings = NodeSettings.Read(
                DaemonConfigSources.Resolve(null, session.DaemonFolder, session.Terminal.Environment));
            List<Diagnostic> diagnostics =
            [
                await check.DiagnoseUnreachableAsync(e), .. folder ?? [],
                // A user who may not read the state folder may not read the service's configuration either.
                .. SettingDiagnostics.FromFaults(folder is null ? [] : settings.Errors, "the daemon cannot start"),
            ];
            return new Findings(
                [.. diagnostics.OrderByDescending(t => t.Kind.Severity).Select(DiagnosticMapper.Map), .. warnings],
                folder is null
                    ? [$"{session.DaemonFolder} (permission denied: use sudo)", NetworkUnchecked] : [NetworkUnchecked]);
        }
        catch (RpcException e) when (e.Trailers.GetValue(ControlChannel.StartingTrailer) is { } progress)
        {
            var starting = new Diagnostic(
                DiagnosticKinds.DaemonStarting, session.DaemonFolder, $"The daemon is starting: {progress}",
                "Wait, then run `weightswarm doctor` again");
            return new Findings([DiagnosticMapper.Map(starting), .. warnings], [NetworkUnchecked]);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Unavailable)
        {
            var silent = new Diagnostic(
                DiagnosticKinds.DaemonUnresponsive, session.DaemonFolder,
                $"The daemon for {session.DaemonFolder} accepted a request but is not responding",
                check.RestartRemedy);
            return new Findings([DiagnosticMapper.Map(silent), .. warnings], [NetworkUnchecked]);
        }
    }

    /// <summary>Reports a daemon that still runs the old version after an upgrade.</summary>
    private static IEnumerable<TroubleInfo> CheckDaemonVersion(StatusReply reply, SystemdServiceCheck check)
    {
        if (Version.TryParse(reply.Version, out var running) && Version.TryParse(DaemonVersion.Text, out var installed)
            && running < installed)
            yield return DiagnosticMapper.Map(new Diagnostic(
                DiagnosticKinds.OldDaemon, "",
                $"The daemon is still running version {running}, but {installed} is installed", check.RestartRemedy));
    }
}
