using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Bounds the stored proposals of each node and of the whole network. The newest are kept, which gives every node the
/// same result whatever the order of arrival. Keys are free, so the network's limit is shared equally among groups of
/// proposers: a flood displaces only its own group's proposals.
/// </summary>
internal sealed class ProposalLimiter
{
    private readonly SortedDictionary<RecordKey, Record> _stored = [];

    /// <summary>Returns a proposer's group, or null if the network's limit does not apply to it.</summary>
    public Func<NodeId, string?> GetGroup { get; set; } = node => node.ToString();

    public void Add(Record proposal) => _stored[proposal.Key] = proposal;

    public void Remove(Record proposal) => _stored.Remove(proposal.Key);

    /// <summary>Returns the proposals that do not fit once the given one is stored. It may be among them.</summary>
    public List<Record> FindSurplus(Record proposal)
    {
        var all = _stored.Values.Where(other => other.Key != proposal.Key).Append(proposal)
            .OrderByDescending(r => r.Seq).ThenBy(r => r.Id).ToList();
        var surplus = all.Where(r => r.Author == proposal.Author).Skip(CatalogueProposal.MaxPerProposer).ToList();
        if (surplus.Count > 0 || all.Count <= CatalogueProposal.MaxPerNetwork) return surplus;
        return
        [
            .. all.GroupBy(r => GetGroup(r.Author)).Where(group => group.Key is not null)
                .SelectMany(group => group.Index())
                .OrderBy(r => r.Index).ThenByDescending(r => r.Item.Seq).ThenBy(r => r.Item.Id)
                .Skip(CatalogueProposal.MaxPerNetwork).Select(r => r.Item),
        ];
    }
}
