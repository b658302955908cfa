using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Migrates the requests to add models that older versions left in the database, including expired ones, into the queue
/// of models to be catalogued. Must start before the protocol state machine, which drops expired records.
/// </summary>
internal sealed class LegacyProposalImporter(NodeStore store, NodeKey key) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (store.Membership.Get() is { } membership) Import(membership.Network);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Import(NetworkId network)
    {
        var queued = store.Offers.List().Select(offer => offer.Entry.ModelId).ToHashSet();
        var proposals = Load(RecordKind.Proposal, network)
            .Where(record => record.Author == key.Id && !record.IsRetraction)
            .Select(RecordBodyCodec.MapProposal).Where(proposal => !queued.Contains(proposal.Entry.ModelId)).ToList();
        if (proposals.Count == 0) return;
        var refusals = Load(RecordKind.Refusal, network)
            .Where(record => RecordBodyCodec.GetProposer(record) == key.Id).ToLookup(RecordBodyCodec.GetModel);
        var held = store.Models.List().Select(local => local.Key.Model).ToHashSet();
        foreach (var (_, entry, _, proposedMs, _) in proposals.Where(p => held.Contains(p.Entry.ModelId)))
        {
            if (store.Entries.Get(entry.ModelId) is null) store.Entries.Save(entry);
            var reason = refusals[entry.ModelId].Where(record => record.IssuedMs > proposedMs)
                .Select(record => RecordBodyCodec.ReadRefusal(record).Reason).LastOrDefault();
            store.Offers.Save([new PendingOffer(entry, proposedMs, OverridesMs: proposedMs, reason)]);
        }
    }

    private IEnumerable<Record> Load(RecordKind kind, NetworkId network) => store.Records.LoadEnvelopes(kind)
        .Select(envelope => RecordEnvelopeCodec.Read(envelope, network)).OfType<Record>()
        .Where(RecordBodyCodec.IsWellFormed);
}
