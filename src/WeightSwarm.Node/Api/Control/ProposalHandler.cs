using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>proposals</c> and <c>withdraw</c>, which decide what is in the catalogue.</summary>
internal sealed class ProposalHandler(
    SwarmHandle swarm, CatalogueService catalogue, ModelProposalService proposals, NodeStore store) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Proposals", ListProposalsAsync),
        new("AcceptProposal", AcceptProposalAsync),
        new("RefuseProposal", RefuseProposalAsync),
        new("Withdraw", WithdrawAsync),
    ];

    public Task<ProposalsReply> ListProposalsAsync(CancellationToken cancellation)
    {
        var offers = store.Offers.List();
        return swarm.QueryNetworkAsync(
            core => new ProposalsReply { Proposals = { ListProposals(core, offers) } }, cancellation);
    }

    public async Task<ProposalsReply> AcceptProposalAsync(AcceptProposalRequest request, CancellationToken cancellation)
    {
        await proposals.AcceptAsync(request.Model, (int)Math.Min(request.Copies, 64), cancellation);
        return await ListProposalsAsync(cancellation);
    }

    public async Task<ProposalsReply> RefuseProposalAsync(RefuseProposalRequest request, CancellationToken cancellation)
    {
        if (request.Reason.Length is 0 or > 256)
            throw CommandException.Usage(
                "bad-reason", $"the reason has {request.Reason.Length} characters; it must have 1 to 256");
        await proposals.RejectAsync(request.Model, request.Reason, cancellation);
        return await ListProposalsAsync(cancellation);
    }

    public async Task<WithdrawReply> WithdrawAsync(WithdrawRequest request, CancellationToken cancellation)
    {
        var entry = await swarm.QueryAsync(core => ModelLookup.FindWithdrawable(core, request.Model), cancellation);
        var (withdrawn, others) = await catalogue.WithdrawAsync(entry, cancellation);
        return new WithdrawReply { Name = withdrawn.Model, Revision = withdrawn.Revision, Others = (uint)others };
    }

    /// <summary>Lists all published catalogue proposals, then those that this node has yet to publish.</summary>
    private static IEnumerable<ProposalInfo> ListProposals(
        SwarmCore core, IReadOnlyList<PendingOffer> offers)
    {
        var unlisted = offers.ToDictionary(offer => offer.Entry.ModelId);
        foreach (var proposal in core.Proposals)
            yield return MapProposal(
                proposal.Proposer == core.Self && unlisted.Remove(proposal.Entry.ModelId, out var own)
                    ? proposal with
                    {
                        ProposedMs = own.OfferedMs,
                        RejectionReason = proposal.RejectionReason ?? own.RejectionReason,
                    }
                    : proposal,
                core.Self);
        foreach (var offer in offers.Where(
            o => unlisted.ContainsKey(o.Entry.ModelId) && !OfferPlan.IsDecided(core, o)))
        {
            var info = MapProposal(new(core.Self, offer.Entry, "", offer.OfferedMs, offer.RejectionReason), core.Self);
            info.Queued = offer.RejectionReason is null;
            yield return info;
        }
    }

    private static ProposalInfo MapProposal(CatalogueProposal proposal, NodeId self) => new()
    {
        Name = proposal.Entry.Model,
        Revision = proposal.Entry.Revision,
        InfoHashV2 = proposal.Entry.ModelId.ToString(),
        Bytes = (ulong)proposal.Entry.Bytes,
        Files = (uint)proposal.Entry.Files,
        Licence = proposal.Entry.Licence,
        Copies = (uint)proposal.Entry.Copies,
        Origin = proposal.Entry.Origin,
        Proposer = proposal.Proposer.ToString(),
        Own = proposal.Proposer == self,
        ProposedMs = (ulong)proposal.ProposedMs,
        Note = proposal.Note,
        Refusal = proposal.RejectionReason ?? "",
        Hazards = { proposal.Entry.WeightMetadata?.Hazards ?? [] },
    };
}
