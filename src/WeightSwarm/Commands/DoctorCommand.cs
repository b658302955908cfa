using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>doctor</c>: diagnoses problems and suggests fixes, even if the daemon is unreachable.</summary>
internal static class DoctorCommand
{
    private const string NetworkUnseen = "the network, donations, ports and clock";

    // A daemon with a hung disk is slow to respond.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(40);

    internal sealed record Options;

    /// <param name="Troubles">Most severe first.</param>
    /// <param name="Unseen">Descriptions of what could not be checked.</param>
    private sealed record Findings(IReadOnlyList<TroubleInfo> Troubles, IReadOnlyList<string> Unseen);

    public static Command Create(CommandLine commandLine, Machine machine)
    {
        var command = new Command("doctor", "Check this node for problems and suggest fixes");
        commandLine.Bind(command, _ => new Options(), (_, session) => RunAsync(session, machine));
        return command;
    }

    public static async Task<ExitCode> RunAsync(Session session, Machine machine)
    {
        var (troubles, unseen) = await LookAsync(session, machine);
        troubles = [.. troubles.Select(trouble => TroubleReport.For(session, trouble))];
        var need = TroubleReport.NeedOwner(troubles);
        session.Print("doctor",
            json =>
            {
                json.WriteBoolean("all_well", need == 0);
                json.WriteNumber("need_you", need);
                TroubleReport.WriteFields(json, troubles);
                json.WriteStrings("not_looked_at", unseen);
            },
            text =>
            {
                var now = session.Terminal.Clock.GetUtcNow();
                TroubleReport.WriteAnswer(text, troubles);
                TroubleReport.WriteNeeds(text, troubles, now);
                TroubleReport.WriteNotes(text, troubles, now);
                if (unseen.Count > 0) text.Line();
                foreach (var what in unseen) text.Hanging("Not checked: ", what);
            });
        return need > 0 ? ExitCode.NeedsOwner : ExitCode.Ok;
    }

    private static async Task<Findings> LookAsync(Session session, Machine machine)
    {
        var look = new ServiceLook(machine, session.DaemonFolder, session.Cancellation);
        var ahead = (await look.LookAheadAsync()).Select(TroubleReplies.Of);
        try
        {
            using var daemon = await session.ConnectAsync();
            var reply = await daemon.Client.StatusAsync(new StatusRequest(), daemon.Unary(_patience));
            return new Findings([.. reply.Troubles, .. OldDaemon(reply), .. ahead], []);
        }
        catch (CliException e) when (e.ExitCode == ExitCode.DaemonUnreachable)
        {
            var folder = look.LookAtFolder();
            var settings = NodeSettings.Read(SettingInput.Of(null, session.DaemonFolder, session.Terminal.Environment));
            List<Trouble> troubles =
            [
                await look.WhyDownAsync(e), .. folder ?? [],
                .. SettingTroubles.Of(settings.Faults, "the daemon cannot start"),
            ];
            return new Findings(
                [.. troubles.OrderByDescending(t => t.Kind.Gravity).Select(TroubleReplies.Of), .. ahead],
                folder is null
                    ? [$"{session.DaemonFolder} (permission denied: use sudo)", NetworkUnseen] : [NetworkUnseen]);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Unavailable)
        {
            var silent = new Trouble(
                TroubleKinds.DaemonSilent, session.DaemonFolder,
                $"The daemon for {session.DaemonFolder} accepted a request but is not responding",
                "Check its log: `journalctl -u weightswarm -n 50`. To restart it: `sudo systemctl restart " +
                "weightswarm`");
            return new Findings([TroubleReplies.Of(silent), .. ahead], [NetworkUnseen]);
        }
    }

    /// <summary>Reports a daemon that still runs the old version after an upgrade.</summary>
    private static IEnumerable<TroubleInfo> OldDaemon(StatusReply reply)
    {
        if (Version.TryParse(reply.Version, out var runs) && Version.TryParse(DaemonVersion.Text, out var installed)
            && runs < installed)
            yield return TroubleReplies.Of(new Trouble(
                TroubleKinds.OldDaemon, "", $"The daemon is still running version {runs}, but {installed} is installed",
                "Restart it: `sudo systemctl restart weightswarm`"));
    }
}
