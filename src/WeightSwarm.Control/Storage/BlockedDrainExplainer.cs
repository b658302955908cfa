using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Explains why replicas cannot be handed over to other nodes, until when, and how to end the wait.</summary>
/// <param name="view">The network.</param>
/// <param name="now">The current time.</param>
/// <param name="context">Decides which remedies the owner can use; null for an ordinary member.</param>
/// <param name="table">This node's replicas, of which the view lacks those outside the catalogue.</param>
internal sealed class BlockedDrainExplainer(
    SwarmView view, Instant now, AdviceContext? context = null, IReadOnlyReplicaTable? table = null)
{
    /// <summary>Returns advice on a drain, started or not; empty if other nodes can take over all replicas.</summary>
    public List<string> ExplainDrain(NodeDrainRequest? drain)
    {
        var handover = drain is null ? Handover.Drain with { Cancel = null } : Handover.Drain;
        var advice = Explain([.. ModelBlockingDrain.ListDonated(view)], [handover]).ConvertAll(each => each.Text);
        // No slice holds up the drain for these commits, but its owner may be about to retire the machine.
        var spare = view.Models
            .Where(model => !model.Holders.Any(holder => holder.Node == view.Self && !holder.Verified.IsEmpty))
            .SelectMany(view.ListLastCommits).ToList();
        if (spare.Count > 0) advice.Add(CommitMessages.ExplainHandover(spare));
        return advice;
    }

    /// <summary>Returns advice on the handovers that the owner has requested; empty if all can finish.</summary>
    public List<string> ExplainReleases(IEnumerable<ReleaseStatus> releases, IEnumerable<DonationInfo> donations)
    {
        var requested = releases.Where(
            release => release.Reason is ReleaseReason.Drain or ReleaseReason.Shrink or ReleaseReason.DiskFault);
        List<Handover> handovers = view.Nodes.GetValueOrDefault(view.Self) is { Draining: true } ? [Handover.Drain]
            : [.. donations.Where(donation => donation.DeadlineMs == 0).Select(Handover.From).OfType<Handover>()];
        return Explain([.. requested.Select(release => (release.Model, release.Slice))], handovers)
            .ConvertAll(each => each.Text);
    }

    /// <summary>Returns advice on handing over one model's slices; empty if that can finish.</summary>
    public List<string> ExplainModel(List<(Hash256, int)> slices)
    {
        var obstacles = ModelBlockingDrain.Find(view, slices, now);
        var advice = ExplainObstacles(obstacles).ConvertAll(each => each.Text);
        advice.AddRange(BlockedHandoverAdvice.SuggestTargets(view, obstacles));
        return advice;
    }

    /// <summary>Returns advice on handing over some slices, least harmful first; empty if that can finish.</summary>
    /// <param name="slices">The slices that this node is to hand over.</param>
    /// <param name="handovers">The orders that started this, if they accept a deadline.</param>
    public List<HandoverAdvice> Explain(List<(Hash256, int)> slices, List<Handover> handovers)
    {
        if (slices.Count == 0 || ModelBlockingDrain.Find(view, slices, now) is not [_, ..] obstacles) return [];
        var advice = ExplainObstacles(obstacles);
        if (handovers.Count == 0) return advice;
        foreach (var cancel in handovers.Select(handover => handover.Cancel).OfType<RemedyAction>())
            advice.Add(new("", cancel.Suggest(command => $"To cancel the handover and keep donating, run {command}")));

        // A lower target would end the wait too, but would then rate the fewer copies as safe, and never replace them.
        var copies = ModelBlockingDrain.CountFewestOtherCopies(view, slices);
        var canImprove = copies < obstacles.Min(obstacle => obstacle.ReachableTarget);
        advice.Add(new("", RiskyRemedy.SetDeadline(
            handovers.ConvertAll(handover => handover.Arguments),
            [.. handovers.Select(handover => handover.Folder).Where(folder => folder.Length > 0)],
            HoldsUncatalogued() ? 0 : copies, canImprove)));
        return advice;
    }

    private List<HandoverAdvice> ExplainObstacles(IReadOnlyList<ModelBlockingDrain> obstacles) =>
        HandoverHelpFinder.Explain(view, obstacles, now, context ?? new AdviceContext());

    // A deadline erases these too, and no other copy of them is known.
    private bool HoldsUncatalogued() => table is not null && table.All.Any(
        replica => !replica.InPlace && !replica.Held.IsEmpty && view.Find(replica.Entry.ModelId) is null);
}
