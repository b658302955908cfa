using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports other nodes' proposals that this node's owner may accept.</summary>
internal sealed class ProposalTroubles(SwarmInbox inbox, NetworkService network) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        var isFounder = network.IsFounder;
        return inbox.AskAsync<IEnumerable<Trouble>>(core => core is null ? [] : [.. Of(core, isFounder)], cancellation);
    }

    private static IEnumerable<Trouble> Of(SwarmCore core, bool isFounder)
    {
        var waiting = core.Proposals.Where(p => p.Refusal is null && p.Proposer != core.Self
            && (isFounder || core.Charter?.IsCurator(core.Self, p.Entry.Model, core.Now.UnixMs) == true))
            .Select(p => p.Entry.Model).Distinct().ToList();
        if (waiting.Count > 0)
            yield return new Trouble(
                TroubleKinds.ProposalsWait, "",
                $"{Plural.Format(waiting.Count, "proposed model")} for you to accept or refuse: " +
                Sentence.Some(waiting),
                $"`weightswarm proposals` lists them; `weightswarm proposals accept {ShellText.Word(waiting[0])}` " +
                $"accepts the first")
            {
                Things = waiting,
            };
    }
}
