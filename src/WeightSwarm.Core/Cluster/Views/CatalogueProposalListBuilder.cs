using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>Builds the list of models proposed for the catalogue from the gossiped records.</summary>
internal static class CatalogueProposalListBuilder
{
    /// <summary>Lists what is proposed but not yet catalogued, oldest first. Includes rejected ones.</summary>
    public static IReadOnlyList<CatalogueProposal> Build(GossipRecordSet records, SwarmView? view)
    {
        var all = records.List(r => r.Kind is RecordKind.Proposal or RecordKind.Refusal);
        var refusals = all.Where(r => r.Kind == RecordKind.Refusal).ToLookup(
            r => (RecordBodyCodec.GetModel(r), RecordBodyCodec.GetProposer(r)));
        return
        [
            .. all.Where(r => r is { Kind: RecordKind.Proposal, IsRetraction: false } && !RecordBodyCodec.IsMisnamed(r))
                .Select(RecordBodyCodec.MapProposal)
                .Select(p => p.Except(view?.Find(p.Entry.ModelId)?.Entry)).OfType<CatalogueProposal>()
                .Select(p => p with { RejectionReason = FindRejection(refusals[(p.Entry.ModelId, p.Proposer)], p) })
                .OrderBy(p => p.ProposedMs).ThenBy(p => p.Entry.ModelId),
        ];
    }

    /// <summary>Returns why a proposal was last rejected. Rejections older than the proposal are ignored.</summary>
    private static string? FindRejection(IEnumerable<Record> refusals, CatalogueProposal proposal) => refusals
        .Where(r => r.IssuedMs > proposal.ProposedMs).OrderByDescending(r => r.IssuedMs)
        .Select(r => PlainText.Sanitise(RecordBodyCodec.ReadRefusal(r).Reason)).FirstOrDefault();
}
