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
    /// <summary>The models that the owner agrees to leave with one copy.</summary>
    public ImmutableSortedSet<Hash256> MayLeaveOneCopy { get; init; } = [];

    /// <summary>Lists the models about which the owner must be asked before some slices can be handed over.</summary>
    public IEnumerable<ScarceModel> ListScarce(List<(Hash256, int)> slices) =>
        from obstacle in ModelBlockingDrain.Find(view, slices, MayLeaveOneCopy, now)
        where obstacle.NeedsConsent
        select new ScarceModel
        {
            Model = obstacle.Entry.Model,
            Revision = obstacle.Entry.Revision,
            Selection = view.Labels.GetSelection(obstacle.Entry),
            InfoHashV2 = obstacle.Entry.ModelId.ToString(),
            Copies = (uint)obstacle.Copies,
        };

    /// <summary>Returns advice on a drain, started or not; empty if other nodes can take over all replicas.</summary>
    public List<string> ExplainDrain(NodeDrainRequest? drain)
    {
        var handover = drain is null ? Handover.Drain with { Cancel = null } : Handover.Drain;
        var advice = Explain([.. ModelBlockingDrain.ListDonated(view)], [handover], drain is null ? null : "drain")
            .ConvertAll(each => each.Text);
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
        var command = handovers.Find(handover => handover.Cancel is not null)?.Arguments;
        return Explain([.. requested.Select(release => (release.Model, release.Slice))], handovers, command)
            .ConvertAll(each => each.Text);
    }

    /// <summary>Returns advice on handing over some slices, least harmful first; empty if that can finish.</summary>
    /// <param name="slices">The slices that this node is to hand over.</param>
    /// <param name="handovers">The orders that started this, if they accept a deadline.</param>
    /// <param name="command">The command that asks to leave one copy; null if the caller asks, or cannot.</param>
    public List<HandoverAdvice> Explain(List<(Hash256, int)> slices, List<Handover> handovers, string? command = null)
    {
        if (ModelBlockingDrain.Find(view, slices, MayLeaveOneCopy, now) is not [_, ..] obstacles) return [];
        var advice = HandoverHelpFinder.Explain(view, obstacles, now, context ?? new AdviceContext());
        foreach (var cancel in handovers.Select(handover => handover.Cancel).OfType<RemedyAction>())
            advice.Add(new("", cancel.Suggest(text => $"To cancel the handover and keep donating, run {text}")));
        if (command is not null && obstacles.Where(obstacle => obstacle.NeedsConsent).ToList() is [_, ..] scarce)
            advice.Add(new("", RiskyRemedy.LeaveOneCopy(command, scarce.ConvertAll(obstacle => obstacle.Entry))));
        if (handovers.Count == 0) return advice;

        var copies = ModelBlockingDrain.CountFewestOtherCopies(view, slices);
        advice.Add(new("", RiskyRemedy.SetDeadline(
            handovers.ConvertAll(handover => handover.Arguments),
            [.. handovers.Select(handover => handover.Folder).Where(folder => folder.Length > 0)],
            HoldsUncatalogued() ? 0 : copies, canImprove: copies < obstacles.Min(obstacle => obstacle.Copies))));
        return advice;
    }

    // A deadline erases these too, and no other copy of them is known.
    private bool HoldsUncatalogued() => table is not null && table.All.Any(
        replica => !replica.InPlace && !replica.Held.IsEmpty && view.Find(replica.Entry.ModelId) is null);
}
