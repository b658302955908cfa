using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports models that other nodes have proposed and that this node's owner may accept.</summary>
internal sealed class ProposedModelDiagnostics(NetworkMembershipService network) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { Now: var now }) yield break;
        var isFounder = network.IsFounder;
        var waiting = snapshot.Proposals.Where(p => p.RejectionReason is null && p.Proposer != snapshot.Self
            && (isFounder || snapshot.Charter?.IsCurator(snapshot.Self, p.Entry.Model, now.UnixMs) == true))
            .Select(p => p.Entry.Model).Distinct().ToList();
        if (waiting.Count > 0)
            yield return new Diagnostic(
                DiagnosticKinds.ProposalsWait, "",
                $"{Plural.Format(waiting.Count, "proposed model")} for you to accept or refuse: " +
                SentenceFormatter.JoinFirst(waiting),
                new RemedyAction(RemedyActionKind.ShowProposals, "proposals", "Review proposals").Suggest(command =>
                    $"{command} lists them; `weightswarm proposals show {ShellQuoting.Quote(waiting[0])}` shows " +
                    $"the first, and `weightswarm proposals accept {ShellQuoting.Quote(waiting[0])}` accepts it"))
            {
                Items = waiting,
            };
    }
}
