using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>decline</c>, <c>declined</c> and <c>accept</c>: which models this node will not store.</summary>
internal sealed class ModelDeclineRuleHandler(SwarmHandle swarm, ModelDeclineRuleService rules, NodeStore store)
    : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Decline", DeclineAsync),
        new("Declined", DeclinedAsync),
        new("Accept", AcceptAsync),
    ];

    public Task<DeclinedReply> DeclineAsync(DeclineRequest request, CancellationToken cancellation) =>
        ListDeclinedAsync(
            rules.Decline(new ModelDeclineRule
            {
                Licence = request.Licence,
                LargerThan = (long)Math.Min(request.LargerThan, long.MaxValue),
                Name = request.Name,
                Hazard = request.Hazard,
                Reason = request.Reason,
            }),
            cancellation);

    public Task<DeclinedReply> DeclinedAsync(CancellationToken cancellation) => ListDeclinedAsync(0, cancellation);

    public Task<DeclinedReply> AcceptAsync(AcceptRequest request, CancellationToken cancellation)
    {
        var number = (int)Math.Min(request.Number, int.MaxValue);
        rules.Accept(number);
        return ListDeclinedAsync(number, cancellation);
    }

    private async Task<DeclinedReply> ListDeclinedAsync(int number, CancellationToken cancellation)
    {
        var (published, local) = (rules.Rules, store.Unshared.ListLocalRules());
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var reply = new DeclinedReply { Number = (uint)number };
        reply.Rules.AddRange(published.Select(stored => MapRule(snapshot, stored)));
        reply.Rules.AddRange(local.Select(rule => new DeclineInfo
        {
            Number = (uint)rule.Number,
            Words = $"model {rule.Model[..12]}",
            Reason = StopSharingHandler.Reason,
        }));
        return reply;
    }

    private static DeclineInfo MapRule(SwarmSnapshot? snapshot, StoredModelDeclineRule stored)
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
            Words = stored.Rule.Describe(),
        };
        var ruleSet = new ModelDeclineRuleSet([stored.Rule]);
        foreach (var model in snapshot?.View?.Models ?? [])
        {
            if (ruleSet.FindMatchingRule(model.Entry) is null) continue;
            info.Models.Add($"{model.Entry.Model}@{model.Entry.Revision}");
            var held = snapshot!.Held.GetValueOrDefault(model.Entry.ModelId) ?? SliceSet.Empty;
            if (held.IsEmpty) continue;
            info.Held.Add(new DeclinedHolding
            {
                Model = model.Entry.Model,
                Revision = model.Entry.Revision,
                Slices = (uint)held.Count,
                Bytes = (ulong)held.Slices.Sum(model.Entry.GetSliceBytes),
                InPlace = model.Holders.Any(holder => holder.Node == snapshot.Self && holder.InPlace),
            });
        }
        return info;
    }
}
