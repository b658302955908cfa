using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Models;

/// <summary>Handles <c>proposals</c>, which decides what enters the catalogue.</summary>
public sealed class ProposalHandler(
    SwarmHandle swarm, ModelProposalService proposals, ProposalReviews reviews, NodeStore store) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Proposals", ListProposalsAsync),
        new("AcceptProposal", AcceptProposalAsync),
        new("RefuseProposal", RefuseProposalAsync),
    ];

    internal Task<ProposalsReply> ListProposalsAsync(CancellationToken cancellation) =>
        ListAsync(isSeen: true, cancellation);

    /// <summary>Lists the proposals. If <paramref name="isSeen"/>, <c>accept</c> refuses later changes.</summary>
    public async Task<ProposalsReply> ListAsync(bool isSeen, CancellationToken cancellation)
    {
        var offers = store.Offers.List();
        var listed = await swarm.QueryNetworkAsync(core => ListProposals(core, offers).ToList(), cancellation);
        var infos = await DescribeAsync(listed.ConvertAll(one => one.Proposal), cancellation);
        foreach (var (info, one) in infos.Zip(listed)) info.Queued = one.IsQueued;
        if (isSeen) reviews.Listed = listed.ConvertAll(one => one.Proposal.Entry);
        return new ProposalsReply { Proposals = { infos } };
    }

    /// <summary>Describes proposals, with the effects of accepting each.</summary>
    internal async Task<List<ProposalInfo>> DescribeAsync(
        List<CatalogueProposal> listed, CancellationToken cancellation)
    {
        var (snapshot, withdrawn) = await swarm.QueryNetworkAsync(
            core => (core.Snapshot, listed.ConvertAll(p => core.FindWithdrawal(p.Entry.ModelId) is not null)),
            cancellation);
        var labels = new ModelLabels(
            listed.Select(one => one.Entry).Concat((snapshot.View?.Models ?? []).Select(one => one.Entry)));
        return [.. listed.Zip(withdrawn, (one, wasWithdrawn) => MapProposal(one, snapshot, labels, wasWithdrawn))];
    }

    internal async Task<ProposalsReply> AcceptProposalAsync(
        AcceptProposalRequest request, CancellationToken cancellation)
    {
        await AcceptAsync(request, seenDigest: null, cancellation);
        return await ListProposalsAsync(cancellation);
    }

    /// <summary>Accepts a proposal, unless it differs from the last review or from a given digest.</summary>
    public async Task AcceptAsync(AcceptProposalRequest request, string? seenDigest, CancellationToken cancellation)
    {
        var found = await reviews.FindAsync(request.Model, cancellation);
        var entry = found[0].Entry;
        if (reviews.HasChanged(entry) || (seenDigest is not null && seenDigest != ProposalReviews.GetDigest(entry)))
            throw new CommandException(
                ErrorCode.ProposalChanged,
                $"the proposal for {entry.Model} is not the one that you last saw: review it with " +
                $"`weightswarm proposals show {ShellQuoting.Quote(request.Model)}`");
        found = [.. found.Select(proposal => proposal.Select(request.Model))];
        await proposals.AcceptAsync(found, (int)Math.Min(request.Copies, 64), cancellation);
        reviews.SetReviewed(entry, isReviewed: false);
    }

    internal async Task<ProposalsReply> RefuseProposalAsync(
        RefuseProposalRequest request, CancellationToken cancellation)
    {
        await RefuseAsync(request, cancellation);
        return await ListProposalsAsync(cancellation);
    }

    /// <summary>Refuses a proposal, with a reason of 1 to 256 characters.</summary>
    public async Task RefuseAsync(RefuseProposalRequest request, CancellationToken cancellation)
    {
        if (request.Reason.Length is 0 or > 256)
            throw new CommandException(
                ErrorCode.BadReason, $"the reason has {request.Reason.Length} characters; it must have 1 to 256");
        var found = await reviews.FindAsync(request.Model, cancellation);
        if (found.Any(proposal => proposal.Select(request.Model).Commits.Count() < proposal.Commits.Count()))
            throw new CommandException(
                ErrorCode.Ambiguous,
                $"'{request.Model}' is one of several proposed commits: accept those that you want, and refuse the " +
                $"rest with `weightswarm proposals refuse {found[0].Entry.ModelId} " +
                $"--reason {ShellQuoting.Quote(request.Reason)}`");
        await proposals.RejectAsync(found, request.Reason, cancellation);
        reviews.SetReviewed(found[0].Entry, isReviewed: false);
    }

    /// <summary>Lists all published catalogue proposals, then those that this node has yet to publish.</summary>
    private static IEnumerable<(CatalogueProposal Proposal, bool IsQueued)> ListProposals(
        SwarmCore core, IReadOnlyList<PendingOffer> offers)
    {
        var unlisted = offers.ToDictionary(offer => offer.Entry.ModelId);
        foreach (var proposal in core.Proposals)
            yield return (
                proposal.Proposer == core.Self && unlisted.Remove(proposal.Entry.ModelId, out var own)
                    ? proposal with
                    {
                        ProposedMs = own.OfferedMs,
                        RejectionReason = proposal.RejectionReason ?? own.RejectionReason,
                    }
                    : proposal,
                false);
        foreach (var offer in offers.Where(
            o => unlisted.ContainsKey(o.Entry.ModelId) && !OfferPlan.IsDecided(core, o)))
        {
            var queued = new CatalogueProposal(core.Self, offer.Entry, "", offer.OfferedMs, offer.RejectionReason);
            yield return (queued.Except(core.View?.Find(offer.Entry.ModelId)?.Entry)!, offer.RejectionReason is null);
        }
    }

    private static ProposalInfo MapProposal(
        CatalogueProposal proposal, SwarmSnapshot state, ModelLabels labels, bool wasWithdrawn) => new()
    {
        Name = proposal.Entry.Model,
        Revision = (proposal.AddsOnlyCommits ? proposal.FindCommit() : proposal.Entry.FirstCommit).Revision,
        Selection = labels.GetSelection(proposal.Entry),
        InfoHashV2 = proposal.Entry.ModelId.ToString(),
        Bytes = (ulong)proposal.Entry.Bytes,
        Files = (uint)proposal.Entry.Files,
        Licence = proposal.Entry.Licence,
        Copies = (uint)proposal.Entry.Copies,
        Origin = proposal.Entry.Origin,
        Proposer = proposal.Proposer.ToString(),
        ProposerName = state.GetName(proposal.Proposer),
        Own = proposal.Proposer == state.Self,
        ProposedMs = (ulong)proposal.ProposedMs,
        Note = proposal.Note,
        Refusal = proposal.RejectionReason ?? "",
        Hazards = { proposal.Entry.GetHazards(proposal.Entry.Attachments) },
        Effects = { state.View is { } v ? ProposalEffects.List(proposal, v, wasWithdrawn, state.Now.UnixMs) : [] },
    };
}
