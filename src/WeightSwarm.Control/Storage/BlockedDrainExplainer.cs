using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Explains why replicas cannot be handed over to other nodes, until when, and how to end the wait.</summary>
internal static class BlockedDrainExplainer
{
    private const string DrainCommand = "drain";

    /// <summary>Returns advice on a drain, started or not; empty if other nodes can take over all replicas.</summary>
    public static IReadOnlyList<string> Build(SwarmView? view, Instant now)
    {
        if (view is null) return [];
        var advice = Build(view, [.. ModelBlockingDrain.ListDonated(view)], [DrainCommand], now);
        // No slice holds up the drain for these commits, but its owner may be about to retire the machine.
        var spare = view.Watched
            .Where(model => !model.Holders.Any(holder => holder.Node == view.Self && !holder.Verified.IsEmpty))
            .SelectMany(view.ListLastCommits).ToList();
        if (spare.Count > 0) advice.Add(CommitMessages.ExplainHandover(spare));
        return advice;
    }

    /// <summary>Returns advice on the handovers that the owner has requested; empty if all can finish.</summary>
    public static IReadOnlyList<string> Build(
        SwarmView? view, IEnumerable<ReleaseStatus> releases, IEnumerable<DonationInfo> donations, Instant now) =>
        view is null ? [] : Build(
            view,
            [.. releases.Where(release => release.Reason is ReleaseReason.Drain or ReleaseReason.Shrink
                or ReleaseReason.DiskFault).Select(release => (release.Model, release.Slice))],
            view.Nodes.GetValueOrDefault(view.Self) is { Draining: true } ? [DrainCommand]
                : [.. donations.Select(FormatHandover).OfType<string>()],
            now);

    /// <summary>Returns advice on handing over some slices, least harmful first; empty if that can finish.</summary>
    /// <param name="view">The network.</param>
    /// <param name="slices">The slices that this node is to hand over.</param>
    /// <param name="handovers">The commands that started this, if they accept a deadline.</param>
    /// <param name="now">The current time.</param>
    private static List<string> Build(
        SwarmView view, List<(Hash256, int)> slices, List<string> handovers, Instant now)
    {
        if (slices.Count == 0 || ModelBlockingDrain.Find(view, slices, now) is not [_, ..] obstacles) return [];
        var advice = BlockedHandoverAdvice.Explain(obstacles, now);
        if (handovers.Count == 0) return advice;
        // A lower target would end the wait too, but would then rate the fewer copies as safe, and never replace them.
        var copies = ModelBlockingDrain.CountFewestOtherCopies(view, slices);
        var canImprove = copies < obstacles.Min(obstacle => obstacle.ReachableTarget);
        advice.Add(RiskyRemedy.SetDeadline(handovers, copies)
            + (canImprove ? ", so first let the other nodes finish copying" : ""));
        return advice;
    }

    /// <summary>Returns advice on handing over one model's slices; empty if that can finish.</summary>
    public static List<string> BuildForModel(SwarmView view, List<(Hash256, int)> slices, Instant now)
    {
        var obstacles = ModelBlockingDrain.Find(view, slices, now);
        var advice = BlockedHandoverAdvice.Explain(obstacles, now);
        advice.AddRange(BlockedHandoverAdvice.SuggestTargets(view, obstacles));
        return advice;
    }

    /// <summary>Returns the command that is emptying or shrinking a folder without a deadline; else null.</summary>
    private static string? FormatHandover(DonationInfo donation)
    {
        var size = donation.GetState() is DonationState.Returning or DonationState.Draining ? "0"
            : donation.UsedBytes > donation.QuotaBytes + donation.TrashBytes ? $"{donation.QuotaBytes}B" : null;
        return size is null || donation.DeadlineMs > 0 ? null : $"donate {size} {ShellQuoting.Quote(donation.Path)}";
    }
}
