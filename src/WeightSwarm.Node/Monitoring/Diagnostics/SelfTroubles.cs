using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>What keeps this node from trusting what it sees.</summary>
internal sealed class SelfTroubles(SwarmInbox inbox) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        inbox.AskAsync<IEnumerable<Trouble>>(core => core is null ? [] : [.. Of(core)], cancellation);

    /// <summary>As the core stands now.</summary>
    internal static IEnumerable<Trouble> Of(SwarmCore core)
    {
        if (core.PeersAheadMs is not 0 and var ahead)
            yield return new Trouble(
                TroubleKinds.ClockWrong, "",
                $"The clock of this machine is {DurationText.Format(Math.Abs(ahead))} " +
                $"{(ahead < 0 ? "ahead of" : "behind")} those of its peers, which ignore its copies until it is right",
                "Turn on time synchronisation: `sudo timedatectl set-ntp true`. The node then recovers by itself. If " +
                "the date is right here, the owners of those peers must do so");
        else if (core.ClockBehindStoreMs is not 0 and var behind)
            yield return new Trouble(
                TroubleKinds.ClockWrong, "",
                $"The clock of this machine is {DurationText.Format(behind)} behind the newest data that this " +
                "node has stored",
                "Turn on time synchronisation: `sudo timedatectl set-ntp true`. If the date is right, the clock was " +
                "ahead earlier, and the node fixes that by itself when it reaches a peer");
        if (core.WhyCloned is not null)
            yield return new Trouble(
                TroubleKinds.KeyShared, "", "Another node runs with this node's key, and until one of them is gone " +
                "neither takes on anything", "Stop one of the two, and give it a state folder of its own");
        if (core.WhySick is not null)
            yield return new Trouble(
                TroubleKinds.MachineBusy, "", "This machine is busy, or its network slow: copying is paused",
                "It goes on by itself when that is over");
        if (core.StormBreakerOpen)
            yield return new Trouble(
                TroubleKinds.ManyNodesGone, "",
                "Many nodes vanished together: only the most urgent copies are made until that is over",
                "Nothing is to be done, unless it is the network of this machine that fails");
    }
}
