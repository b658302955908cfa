using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Explains why replicas cannot be handed over to other nodes, until when, and how to end the wait.</summary>
internal static class BlockedDrainExplainer
{
    private const string DrainCommand = "`weightswarm drain --deadline 1h`";

    /// <summary>Returns advice on a drain, started or not; empty if other nodes can take over all replicas.</summary>
    public static IReadOnlyList<string> Build(SwarmView? view, bool isFounder, Instant now) =>
        view is null ? [] : Build(view, [.. ModelBlockingDrain.ListDonated(view)], [DrainCommand], isFounder, now);

    /// <summary>Returns advice on the handovers that the owner has requested; empty if all can finish.</summary>
    public static IReadOnlyList<string> Build(
        SwarmView? view, IEnumerable<ReleaseStatus> releases, IEnumerable<DonationInfo> donations,
        bool isFounder, Instant now) => view is null ? [] : Build(
            view,
            [.. releases.Where(release => release.Reason is ReleaseReason.Drain or ReleaseReason.Shrink
                or ReleaseReason.DiskFault).Select(release => (release.Model, release.Slice))],
            view.Nodes.GetValueOrDefault(view.Self) is { Draining: true } ? [DrainCommand]
                : [.. donations.Select(FormatSetDeadline).OfType<string>()],
            isFounder, now);

    private static List<string> Build(
        SwarmView view, List<(Hash256, int)> slices, List<string> deadlineCommands, bool isFounder, Instant now)
    {
        if (slices.Count == 0 || ModelBlockingDrain.Find(view, slices, now) is not [_, ..] obstacles) return [];
        var advice = BlockedHandoverAdvice.Explain(obstacles, now);
        if (BlockedHandoverAdvice.SuggestTargets(obstacles, minCopies: 1) is { } commands)
            advice.Add($"To finish with fewer copies, {(isFounder ? "run" : "ask the founder to run")} {commands}");
        var copies = ModelBlockingDrain.CountFewestOtherCopies(view, slices);
        if (deadlineCommands.Count > 0)
            advice.Add($"To finish without waiting, run {string.Join(" and ", deadlineCommands)}. " + (copies == 0
                ? "That can delete the only available copy of some parts"
                : $"That can leave some parts with {Plural.Format(copies, "copy", "copies")}"));
        return advice;
    }

    private static string? FormatSetDeadline(DonationInfo donation)
    {
        var size = donation.GetState() is DonationState.Returning or DonationState.Draining ? "0"
            : donation.UsedBytes > donation.QuotaBytes + donation.TrashBytes ? $"{donation.QuotaBytes}B" : null;
        return size is null || donation.DeadlineMs > 0 ? null
            : $"`weightswarm donate {size} {ShellQuoting.Quote(donation.Path)} --deadline 1h`";
    }
}
