using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>decline</c>, <c>declined</c> and <c>accept</c>: which models this node will not store.</summary>
public sealed class ModelDeclineRuleHandler(
    SwarmHandle swarm, ModelDeclineRuleService rules, DeclinedHashMatcher hashes, NodeStore store,
    IReadOnlyReplicaTable table)
    : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Decline", DeclineAsync),
        new("Declined", DeclinedAsync),
        new("Accept", AcceptAsync),
    ];

    internal async Task<DeclinedReply> DeclineAsync(DeclineRequest request, CancellationToken cancellation)
    {
        var rule = new ModelDeclineRule
        {
            Licence = request.Licence,
            LargerThan = (long)Math.Min(request.LargerThan, long.MaxValue),
            Name = request.Name,
            Hazard = request.Hazard,
            Reason = request.Reason,
        };
        if (request is { InfoHash: "", FileHash: "" })
            return await ListDeclinedAsync(rules.Decline(rule), cancellation);
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var hash = new DeclinedHash(request.InfoHash.ToLowerInvariant(), request.FileHash.ToLowerInvariant());
        if (ModelReferenceResolver.Find(hash.InfoHash, ModelLookup.ListAll(snapshot, store)) is [var known])
            hash = hash with { Manifest = $"{known.ManifestHash}" };
        var number = rules.DeclineHash(rule, hash);
        await hashes.FetchManifestsAsync(await swarm.ListEntriesAsync(cancellation), cancellation);
        return await ListDeclinedAsync(number, cancellation);
    }

    internal Task<DeclinedReply> DeclinedAsync(CancellationToken cancellation) => ListDeclinedAsync(0, cancellation);

    /// <summary>Removes the decline rule with the request's number.</summary>
    public Task<DeclinedReply> AcceptAsync(AcceptRequest request, CancellationToken cancellation)
    {
        var number = (int)Math.Min(request.Number, int.MaxValue);
        rules.Accept(number);
        return ListDeclinedAsync(number, cancellation);
    }

    private async Task<DeclinedReply> ListDeclinedAsync(int number, CancellationToken cancellation)
    {
        await rules.PublishAsync(cancellation);
        var (published, local) = (rules.Rules, store.Unshared.ListLocalRules());
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var reply = new DeclinedReply { Number = (uint)number };
        var entries = ModelLookup.ListAll(snapshot, store);
        var byHash = entries.SelectMany(hashes.Match, (entry, rule) => (entry, rule.Number))
            .ToLookup(match => match.Number, match => match.entry);
        foreach (var stored in published)
        {
            var ruleSet = new ModelDeclineRuleSet([stored.Rule]);
            reply.Rules.Add(MapRule(snapshot, stored, stored.Hash is not null ? byHash[stored.Number]
                : entries.Where(entry => ruleSet.FindMatchingRule(entry) is not null)));
        }

        var catalogued = (snapshot?.View?.Models ?? []).ToLookup(one => $"{one.Entry.ModelId}", one => one.Entry);
        foreach (var (localNumber, model) in local)
        {
            var rule = ModelDeclineRuleStore.CreateUnshareRule(name: "");
            var info = MapRule(snapshot, new(localNumber, rule, SinceMs: 0), catalogued[model]);
            info.Words = $"model {model[..12]}"
                + string.Concat(catalogued[model].Select(entry => $" ({snapshot!.View!.Labels.GetLabel(entry)})"));
            reply.Rules.Add(info);
        }
        return reply;
    }

    private DeclineInfo MapRule(
        SwarmSnapshot? snapshot, StoredModelDeclineRule stored, IEnumerable<CatalogueEntry> matches)
    {
        var info = new DeclineInfo
        {
            Number = (uint)stored.Number,
            Licence = stored.Rule.Licence,
            LargerThan = (ulong)stored.Rule.LargerThan,
            Name = stored.Rule.Name,
            Hazard = stored.Rule.Hazard,
            Reason = stored.Rule.Reason,
            SinceMs = (ulong)stored.SinceMs,
            InfoHash = stored.Hash?.InfoHash ?? "",
            FileHash = stored.Hash?.FileHash ?? "",
            Words = stored.Hash is not { } hash ? stored.Rule.Describe()
                : hash.FileHash.Length > 0 ? $"file {hash.FileHash}" : $"info-hash {hash.InfoHash}",
        };
        foreach (var entry in matches)
        {
            if (snapshot?.View?.Find(entry.ModelId) is not null) info.Models.Add($"{entry.Model}@{entry.Revision}");
            if (table.Find(entry.ModelId) is not { Held: { IsEmpty: false } held } local) continue;
            info.Held.Add(new DeclinedHolding
            {
                Model = entry.Model,
                Revision = entry.Revision,
                Selection = snapshot?.View?.Labels.GetSelection(entry) ?? "",
                Slices = (uint)held.Count,
                Bytes = (ulong)held.Slices.Sum(local.Entry.GetSliceBytes),
                InPlace = local.InPlace,
                Id = RiskyRemedy.ListCommits([entry, local.Entry]).Count > 0 ? $"{entry.ModelId}"[..12] : "",
            });
        }
        return info;
    }
}
