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

/// <summary><c>doctor</c>: whether all is well, and if not, what mends it; also where no daemon answers.</summary>
internal static class DoctorCommand
{
    private const string NetworkUnseen = "the network, donations, ports and clock";

    // A daemon whose disk hangs takes a while.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(40);

    internal sealed record Options;

    /// <param name="Troubles">The gravest first.</param>
    /// <param name="Unseen">What could not be looked at, in words.</param>
    private sealed record Findings(IReadOnlyList<TroubleInfo> Troubles, IReadOnlyList<string> Unseen);

    public static Command Create(CommandLine commandLine, Machine machine)
    {
        var command = new Command("doctor", "Find what is wrong with this node, and say what mends it");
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
                foreach (var what in unseen) text.Hanging("Not looked at: ", what);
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
                .. SettingTroubles.Of(settings.Faults, "no daemon starts"),
            ];
            return new Findings(
                [.. troubles.OrderByDescending(t => t.Kind.Gravity).Select(TroubleReplies.Of), .. ahead],
                folder is null
                    ? [$"{session.DaemonFolder}, which is closed to you: use sudo", NetworkUnseen] : [NetworkUnseen]);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Unavailable)
        {
            var silent = new Trouble(
                TroubleKinds.DaemonSilent, session.DaemonFolder,
                $"The daemon of {session.DaemonFolder} took a question, and does not answer",
                "Its log says what it waits for: `journalctl -u weightswarm -n 50`. To start it anew: `sudo " +
                "systemctl restart weightswarm`");
            return new Findings([TroubleReplies.Of(silent), .. ahead], [NetworkUnseen]);
        }
    }

    /// <summary>The program was replaced, and the daemon goes on with the old one until it is started anew.</summary>
    private static IEnumerable<TroubleInfo> OldDaemon(StatusReply reply)
    {
        if (Version.TryParse(reply.Version, out var runs) && Version.TryParse(DaemonVersion.Text, out var installed)
            && runs < installed)
            yield return TroubleReplies.Of(new Trouble(
                TroubleKinds.OldDaemon, "", $"The daemon still runs version {runs}, and {installed} is installed",
                "Start it anew: `sudo systemctl restart weightswarm`"));
    }
}
