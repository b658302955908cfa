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
    public const string Untested = "untested", Closed = "closed";

    private const string NoMember = "no-member";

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
            var result = Read(status, join);
            var isPending = (status.NodesOnline > 0 || join is { Reached: true })
                && (result.State is Untested or NoMember || status.Network is { CharterKnown: false });
            if (!isPending || clock.GetElapsedTime(started) >= _timeout) return result;
            if (isFirst) session.PrintHint("Checking whether other nodes can connect to this one.");
            await Task.Delay(_poll, clock, session.Cancellation);
        }
    }

    /// <summary>Returns the daemon's verdict. The advice of a failed join also names the addresses tried.</summary>
    internal static Reachability Read(StatusReply status, JoinOutcome? join)
    {
        var verdict = status.Inbound;
        if (verdict.Reachability == NoMember && join is { Reached: false })
            return new(NoMember, verdict.Answer, join.Advice);
        return new(verdict.Reachability, verdict.Answer, verdict.Advice);
    }
}
