using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class CuratorReplyMapper
{
    private static readonly CuratorBudgetUsage _emptyAccount = new(0, 0, 0);

    /// <summary>Lists the founder, then the other curators in the order of the network rules.</summary>
    public static IEnumerable<CuratorInfo> ListCurators(SwarmCore core, bool isFounder, Instant now)
    {
        var founder = new NodeId(core.Network.Hash);
        var own = core.Curation.Accounts.GetValueOrDefault(founder, _emptyAccount);
        yield return new CuratorInfo
        {
            NodeId = founder.ToString(),
            Founder = true,
            Self = isFounder,
            Entries = (uint)own.Entries,
            Bytes = (ulong)own.Bytes,
        };
        foreach (var curator in core.Charter?.Curators ?? [])
        {
            var account = core.Curation.Accounts.GetValueOrDefault(curator.Key, _emptyAccount);
            yield return new CuratorInfo
            {
                NodeId = curator.Key.ToString(),
                Self = curator.Key == core.Self,
                Scope = curator.Scope,
                BudgetBytes = (ulong)curator.BudgetBytes,
                ExpiresMs = (ulong)curator.ExpiresMs,
                Expired = curator.ExpiresMs > 0 && curator.ExpiresMs <= now.UnixMs,
                Entries = (uint)account.Entries,
                Bytes = (ulong)account.Bytes,
                OverBudget = (uint)account.OverBudget,
            };
        }
    }

    /// <summary>Lists all published catalogue proposals, then those that this node has yet to publish.</summary>
    public static IEnumerable<ProposalInfo> ListProposals(
        SwarmCore core, IReadOnlyList<PendingCatalogueSubmission> offers)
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
            o => unlisted.ContainsKey(o.Entry.ModelId) && !CatalogueSubmissionPlan.IsDecided(core, o)))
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
