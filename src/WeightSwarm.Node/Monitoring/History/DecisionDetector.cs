using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Monitoring.History;

/// <summary>The decisions of owners, curators and the founder that are in force at one time.</summary>
/// <param name="View">The view, which has the network's rules and the waiting removals.</param>
/// <param name="Now">When the view was taken.</param>
/// <param name="Roster">The approvals, blocks and curators.</param>
/// <param name="Pinned">The models that are pinned on this node.</param>
/// <param name="Proposals">The open and the refused proposals.</param>
internal sealed record DecisionObservation(
    SwarmView View, Instant Now, MemberRoster Roster, ImmutableSortedSet<Hash256> Pinned,
    IReadOnlyList<CatalogueProposal> Proposals);

/// <summary>
/// Derives history events about what people did, by comparing the decisions in force with the stored ones. The first
/// observation after joining or an upgrade records no event, because its decisions are of unknown age.
/// </summary>
internal static class DecisionDetector
{
    // The id of the state that marks the first observation, and the prefix of each decision's state.
    private const string Start = "decisions", Prefix = "decision:";
    private const string Removal = "removal", Refusal = "refusal";

    // Longer than a node is usually away, so that its records are not taken for new ones when they return.
    private const long LapsedKeptMs = 30 * 86_400_000L;

    public static void Observe(EventHistoryStore store, DecisionObservation seen)
    {
        var (states, nowMs, quietMs) = (store.States, seen.Now.UnixMs, seen.View.Policy.Timings.StartupQuietMs);
        var isFirst = !states.ContainsKey(Start);
        if (isFirst) states = states.Add(Start, new() { SinceMs = nowMs });
        var isLearning = Math.Abs(nowMs - states[Start].SinceMs) < quietMs;

        List<HistoryEvent> events = [];
        HashSet<string> present = [];
        foreach (var decision in ListRules(seen).Concat(ListMembers(seen)).Concat(ListModels(seen)))
        {
            var id = $"{Prefix}{decision.Event.Kind}:{decision.Key}";
            var mayBeOld = isFirst || (isLearning && decision.IsGossiped);
            if (!states.ContainsKey(id) && !mayBeOld && decision.Event.Text.Length > 0) events.Add(decision.Event);
            present.Add(id);
            states = states.SetItem(id, new() { Reversal = new(decision.Event) { Text = decision.Reversal } });
        }

        foreach (var (id, state) in states.Where(pair => pair.Value.Reversal != null && !present.Contains(pair.Key)))
        {
            var lapsedMs = state.SinceMs == 0 ? nowMs : state.SinceMs;
            if (HasEnded(state.Reversal, seen.View) || nowMs - lapsedMs > LapsedKeptMs)
            {
                if (state.Reversal.Text.Length > 0) events.Add(state.Reversal);
                states = states.Remove(id);
            }
            else states = states.SetItem(id, new(state) { SinceMs = lapsedMs });
        }

        store.Add(events.Select(item => new HistoryEvent(item) { AtMs = (ulong)nowMs }), states);
    }

    /// <summary>Whether a decision that is missing has ended, rather than expired with its record.</summary>
    private static bool HasEnded(HistoryEvent decision, SwarmView view) => decision.Kind switch
    {
        Refusal => false,
        Removal => Hash256.TryParseHex(decision.InfoHashV2, out var id) && view.Find(id) is { } model
            && model.Holders.Any(holder => $"{holder.Node}" == decision.NodeId && !holder.Verified.IsEmpty),
        _ => true,
    };

    private static IEnumerable<Decision> ListRules(DecisionObservation seen)
    {
        var policy = seen.View.Policy;
        var copies = Plural.Format(policy.Copies, "copy", "copies");
        yield return new($"{policy.Copies}", new() { Kind = "target", Text = $"target changed to {copies}" });
        if (policy.RequiresApproval)
            yield return new("required", new() { Kind = "approval", Text = "counts only the copies on approved nodes" })
            {
                Reversal = "no longer requires approval",
            };
    }

    private static IEnumerable<Decision> ListMembers(DecisionObservation seen)
    {
        var (roster, view) = (seen.Roster, seen.View);
        var isGossiped = roster.Charter?.FounderNode != view.Self;
        foreach (var node in roster.Listed.Approved)
            yield return Create(node, "approval", "approved", "no longer approved") with { IsGossiped = isGossiped };
        foreach (var node in roster.Listed.Blocked)
            yield return Create(node, "block", "blocked by the founder", "unblocked by the founder")
                with { IsGossiped = isGossiped };
        foreach (var node in roster.BlockedHere)
            yield return Create(node, "block", "blocked on this node", "unblocked on this node")
                with { Key = $"here:{node}" };
        foreach (var curator in roster.Charter?.Curators ?? [])
            yield return Create(curator.Key, "curator", "appointed as a curator", "no longer a curator");

        Decision Create(NodeId node, string kind, string text, string reversal) =>
            new($"{node}", new() { Kind = kind, Text = text, NodeId = $"{node}", NodeName = view.GetName(node) })
            {
                Reversal = reversal,
            };
    }

    private static IEnumerable<Decision> ListModels(DecisionObservation seen)
    {
        var view = seen.View;
        // Other nodes' pins are left out: a node that is upgraded from 0.7 announces all of its old ones.
        foreach (var id in seen.Pinned)
            yield return view.Find(id) is not { } model ? new($"{id}", new() { Kind = "pin" })
                : new($"{id}", CreateEvent(model.Entry, "pin", "pinned on this node"))
                {
                    Reversal = "unpinned on this node",
                };
        foreach (var model in view.Models)
            foreach (var holder in model.Holders.Where(holder => !holder.Releasing.IsEmpty))
                yield return Create(
                    model.Entry, holder.Node, Removal,
                    $"waits for other nodes to take it over before it is removed from {Describe(holder.Node)}");
        foreach (var proposal in seen.Proposals.Where(proposal => proposal.RejectionReason is not null))
        {
            var refusal = Create(
                proposal.Entry, proposal.Proposer, Refusal,
                $"proposed by {Describe(proposal.Proposer)}, and refused: {proposal.RejectionReason}");
            yield return refusal with { Key = $"{refusal.Key}:{proposal.ProposedMs}" };
        }

        Decision Create(CatalogueEntry entry, NodeId node, string kind, string text)
        {
            var item = CreateEvent(entry, kind, text);
            (item.NodeId, item.NodeName) = ($"{node}", view.GetName(node));
            item.Stranger = view.FindMember(node) is not { IsCounted: true } member || member.IsOnProbation(seen.Now);
            return new($"{entry.ModelId}:{node}", item) { IsGossiped = node != view.Self };
        }

        string Describe(NodeId node) =>
            node == view.Self ? "this node" : NodeName.Format(view.GetName(node), $"{node}");
    }

    private static HistoryEvent CreateEvent(CatalogueEntry entry, string kind, string text) =>
        new(EventHistoryStore.CreateEvent(entry)) { Kind = kind, Text = text };

    /// <summary>A decision, identified by its event's kind and a key. An event without text is not recorded.</summary>
    private sealed record Decision(string Key, HistoryEvent Event)
    {
        /// <summary>The text of the event for its end; empty for none.</summary>
        public string Reversal { get; init; } = "";

        /// <summary>Whether its record may reach this node long after the network's rules.</summary>
        public bool IsGossiped { get; init; }
    }
}
