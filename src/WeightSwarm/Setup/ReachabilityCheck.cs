using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>Whether other nodes can connect to this one.</summary>
/// <param name="State">The JSON value: reachable, closed, no-member, untested or loopback.</param>
/// <param name="Text">The text after "Reachable:" in the report.</param>
/// <param name="Advice">Sentences on how to make the node reachable; empty if there is nothing to do.</param>
internal sealed record Reachability(string State, string Text, IReadOnlyList<string> Advice);

/// <summary>Reports whether other members could connect back to this node. Uses no external service.</summary>
internal static class ReachabilityCheck
{
    private const string Untested = "untested";

    // A dial-back to a port that drops packets takes several seconds to fail.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(15), _poll = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Checks whether other nodes can connect to this one. If any are online, waits up to 15 s for one to try.
    /// </summary>
    public static async Task<Reachability> RunAsync(CliSession session, JoinOutcome? join)
    {
        using var daemon = await session.ConnectAsync();
        var clock = session.Terminal.Clock;
        var started = clock.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var status = await daemon.Client.StatusAsync(new StatusRequest(), daemon.Unary());
            var result = Evaluate(status, join);
            var isPending = (status.NodesOnline > 0 || join is { Reached: true })
                && (result.State == Untested || status.Network is { CharterKnown: false });
            if (!isPending || clock.GetElapsedTime(started) >= _timeout) return result;
            if (isFirst) session.PrintHint("Checking whether other nodes can connect to this one.");
            await Task.Delay(_poll, clock, session.Cancellation);
        }
    }

    internal static Reachability Evaluate(StatusReply status, JoinOutcome? join)
    {
        TroubleInfo? Find(DiagnosticKind kind) => status.Troubles.FirstOrDefault(problem => problem.Name == kind.Name);
        if (Find(DiagnosticKinds.NobodyOnline) is { } alone && join is not { Reached: true })
            return new("no-member", "no other node can be reached", join?.Advice ?? [$"{alone.Remedy}."]);
        if (status.Reach is not { } reach)
            return new("loopback", $"only from this machine, because the daemon listens on {status.Listen}", []);
        if (Find(DiagnosticKinds.PortsClosed) is { } closed)
            return new("closed", "no", [$"{closed.Text}. {closed.Remedy}."]);
        if (reach.Dialled) return new("reachable", "yes, another node has connected to this one", []);
        var text = status.NodesKnown == 0 && join is null
            ? "not known until another node joins" : "not known yet; `weightswarm status` reports closed ports";
        return new(Untested, text, [reach.OutsidePort > 0
            ? $"Your router reports that it forwards port {reach.OutsidePort} to this node."
            : "Your router has not opened a port automatically. For others to connect from outside your LAN, forward " +
                $"the ports {status.Ports?.Gossip} (TCP) and {status.Ports?.Torrent} (TCP and UDP) to this machine. " +
                "It is enough if one node of the network has open ports."]);
    }
}
