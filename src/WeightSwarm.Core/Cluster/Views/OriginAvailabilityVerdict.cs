using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>One node's report on whether a model that it stores is still at its download origin.</summary>
public sealed record OriginAvailabilityReport(NodeId Node, OriginCheckResult Finding);

/// <summary>
/// The immutable majority verdict on whether a model is still at its download origin. Among the holders that have
/// published a report, the three with the lowest <see cref="ComputeScore"/> vote. A node that lies, or that the server
/// blocks, is thus outvoted.
/// </summary>
public sealed class OriginAvailabilityVerdict
{
    /// <summary>Number of a model's holders that check its download origin.</summary>
    public const int MaxWatchers = 3;

    // The changes that nodes without a vote have reported.
    private readonly ImmutableArray<OriginCheckResult> _otherChanges;

    private OriginAvailabilityVerdict(
        ImmutableArray<OriginAvailabilityReport> watchers, OriginCheckResult? verdict,
        ImmutableArray<OriginCheckResult> otherChanges) =>
        (Watchers, Verdict, _otherChanges) = (watchers, verdict, otherChanges);

    /// <summary>The verdict for a model whose download URL no node has checked.</summary>
    public static OriginAvailabilityVerdict Unwatched { get; } = new([], null, []);

    /// <summary>The reports from which the verdict was computed, ordered by <see cref="ComputeScore"/>.</summary>
    public ImmutableArray<OriginAvailabilityReport> Watchers { get; }

    /// <summary>What most <see cref="Watchers"/> found at the download URL; null if none is conclusive.</summary>
    public OriginCheckResult? Verdict { get; }

    /// <summary>Whether the model has changed or vanished at the URL that it was downloaded from.</summary>
    public bool HasChanged => Verdict is { State: > OriginStatus.There };

    /// <summary>Whether the model is known to be at its origin, unchanged.</summary>
    public bool IsHosted => Verdict is { State: OriginStatus.There };

    /// <summary>Whether the origin has changed by more than a new name, so that it cannot be relied on.</summary>
    public bool HasVanished => HasChanged && Verdict is not { State: OriginStatus.Moved };

    /// <summary>
    /// Whether nothing shows that the model has vanished. A lost model may have no holder to vote, so without a verdict
    /// any node's report counts.
    /// </summary>
    public bool MayBeHosted =>
        Verdict is null ? _otherChanges.All(change => change.State == OriginStatus.Moved) : !HasVanished;

    /// <summary>
    /// Scores a node that stores a model. The nodes with the lowest scores check the model's download URL.
    /// </summary>
    public static Hash256 ComputeScore(Hash256 model, NodeId holder) =>
        Hash256.Compute([.. "weightswarm/origin/1\0"u8, .. model.ToArray(), .. holder.Hash.ToArray()]);

    /// <summary>
    /// Computes the majority verdict. Only holders can vote; without <paramref name="isHolder"/>, every author is one.
    /// </summary>
    public static OriginAvailabilityVerdict FromReports(
        Hash256 model, IReadOnlyList<OriginAvailabilityReport> reports, TimingProfile timings,
        Func<NodeId, bool>? isHolder = null)
    {
        var candidates = reports.Where(report => isHolder?.Invoke(report.Node) ?? true);
        ImmutableArray<OriginAvailabilityReport> watchers =
            [.. candidates.OrderBy(r => ComputeScore(model, r.Node)).Take(MaxWatchers)];
        var otherChanges = reports.Except(watchers).Select(report => report.Finding)
            .Where(finding => finding.State > OriginStatus.Unreachable);
        var votes = watchers.Select(watcher => watcher.Finding).Where(finding => IsConclusive(finding, timings))
            .ToList();
        var changed = votes.FindAll(finding => finding.State != OriginStatus.There);
        // A tie counts as a change: a false alarm costs one replica, but a missed change may cost the model.
        var agreed = (2 * changed.Count >= votes.Count ? changed : votes).GroupBy(finding => finding.State)
            .MaxBy(same => (same.Count(), same.Key));
        var verdict = agreed is null ? null
            : agreed.MaxBy(finding => finding.CheckedMs)! with { SinceMs = agreed.Min(finding => finding.SinceMs) };
        return new OriginAvailabilityVerdict(watchers, verdict, [.. otherChanges]);
    }

    /// <summary>Whether any node, with or without a vote, has found another state since a check.</summary>
    internal bool Contradicts(OriginCheckResult check) =>
        Watchers.Select(watcher => watcher.Finding).Concat(_otherChanges)
            .Any(other => other.State != check.State && other.SinceMs > check.CheckedMs);

    // Servers have outages, so "unreachable" counts only once it has lasted from one weekly check to the next.
    private static bool IsConclusive(OriginCheckResult finding, TimingProfile timings) =>
        finding.State != OriginStatus.Unreachable
        || finding.CheckedMs - finding.SinceMs >= timings.OriginCheckMs;
}
