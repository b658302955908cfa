using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Handles <c>decline</c>, <c>declined</c> and <c>accept</c>, which control the models this node will not store.
/// </summary>
internal sealed class ConsentVerbs(SwarmInbox inbox, ConsentService consent, NodeStore store)
{
    public Task<DeclinedReply> DeclineAsync(DeclineRequest request, CancellationToken cancellation) =>
        DeclinedAsync(
            consent.Decline(new DeclineRule
            {
                Licence = request.Licence,
                LargerThan = (long)Math.Min(request.LargerThan, long.MaxValue),
                Name = request.Name,
                Hazard = request.Hazard,
                Reason = request.Reason,
            }),
            cancellation);

    public Task<DeclinedReply> DeclinedAsync(DeclinedRequest request, CancellationToken cancellation) =>
        DeclinedAsync(0, cancellation);

    public Task<DeclinedReply> AcceptAsync(AcceptRequest request, CancellationToken cancellation)
    {
        var number = (int)Math.Min(request.Number, int.MaxValue);
        consent.Accept(number);
        return DeclinedAsync(number, cancellation);
    }

    private Task<DeclinedReply> DeclinedAsync(int number, CancellationToken cancellation)
    {
        var (rules, local) = (consent.Rules, store.Unshared.ListLocalRules());
        return inbox.AskAsync(core =>
        {
            var reply = new DeclinedReply { Number = (uint)number };
            reply.Rules.AddRange(rules.Select(kept => InfoOf(core, kept)));
            reply.Rules.AddRange(local.Select(rule => new DeclineInfo
            {
                Number = (uint)rule.Number,
                Words = $"model {rule.Model[..12]}",
                Reason = UnshareVerbs.Reason,
            }));
            return reply;
        }, cancellation);
    }

    private static DeclineInfo InfoOf(SwarmCore? core, KeptRule kept)
    {
        var info = new DeclineInfo
        {
            Number = (uint)kept.Number,
            Licence = kept.Rule.Licence,
            LargerThan = (ulong)kept.Rule.LargerThan,
            Name = kept.Rule.Name,
            Hazard = kept.Rule.Hazard,
            Reason = kept.Rule.Reason,
            SinceMs = (ulong)kept.SinceMs,
            Words = kept.Rule.Words(),
        };
        var rules = new Declines([kept.Rule]);
        foreach (var view in core is null ? [] : ModelLookup.Models(core))
        {
            if (rules.RuleAgainst(view.Entry) is null) continue;
            info.Models.Add($"{view.Entry.Model}@{view.Entry.Revision}");
            var held = core!.Held.GetValueOrDefault(view.Entry.ModelId) ?? SliceSet.Empty;
            if (!held.IsEmpty) info.Held.Add(HoldingOf(view.Entry, held, IsInPlace(view, core.Self)));
        }
        return info;
    }

    private static bool IsInPlace(Core.Cluster.Views.ModelView view, Core.Common.Identity.NodeId self) =>
        view.Holders.Any(h => h.Node == self && h.InPlace);

    private static DeclinedHolding HoldingOf(Core.Content.Models.Entry entry, SliceSet held, bool inPlace) => new()
    {
        Model = entry.Model,
        Revision = entry.Revision,
        Slices = (uint)held.Count,
        Bytes = (ulong)held.Slices.Sum(entry.SliceBytes),
        InPlace = inPlace,
    };
}
