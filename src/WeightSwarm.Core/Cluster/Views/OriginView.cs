using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>A holder of a model that looks at its origin, and what it saw.</summary>
/// <param name="Node">Who.</param>
/// <param name="Finding">What it reports.</param>
public sealed record OriginWatcher(NodeId Node, OriginFinding Finding);

/// <summary>
/// What is believed of a model's origin: what most of its watchers report. They are the first three in a draw among
/// those holders that report anything, so one that is shut out of a hub, or lies, is outvoted. Immutable.
/// </summary>
public sealed class OriginView
{
    /// <summary>So many holders watch the origin of a model.</summary>
    public const int MaxWatchers = 3;

    private OriginView(ImmutableArray<OriginWatcher> watchers, OriginFinding? verdict) =>
        (Watchers, Verdict) = (watchers, verdict);

    /// <summary>Of a model whose origin nobody has looked at.</summary>
    public static OriginView Unwatched { get; } = new([], null);

    /// <summary>In the order of the draw.</summary>
    public ImmutableArray<OriginWatcher> Watchers { get; }

    /// <summary>What is believed; null while nobody can tell.</summary>
    public OriginFinding? Verdict { get; }

    /// <summary>Whether the model can no longer be had from its origin as it was.</summary>
    public bool HasChanged => Verdict is { State: > OriginState.There };

    /// <summary>A holder's lot in the draw of a model's watchers, the same on every node; smaller is first.</summary>
    public static Hash256 LotOf(Hash256 model, NodeId holder) =>
        Hash256.Of([.. "weightswarm/origin/1\0"u8, .. model.ToArray(), .. holder.Hash.ToArray()]);

    /// <summary>Weighs the reports of a model's holders.</summary>
    public static OriginView Of(Hash256 model, IEnumerable<OriginWatcher> reports, Pace pace)
    {
        ImmutableArray<OriginWatcher> watchers = [.. reports.OrderBy(r => LotOf(model, r.Node)).Take(MaxWatchers)];
        var votes = watchers.Select(watcher => watcher.Finding).Where(finding => Tells(finding, pace)).ToList();
        var changed = votes.FindAll(finding => finding.State != OriginState.There);
        // A tie goes to the change: believing it wrongly costs a copy, the other mistake may cost the model.
        var agreed = (2 * changed.Count >= votes.Count ? changed : votes).GroupBy(finding => finding.State)
            .MaxBy(same => (same.Count(), same.Key));
        return new OriginView(watchers, agreed is null ? null
            : agreed.MaxBy(finding => finding.LookedMs)! with { SinceMs = agreed.Min(finding => finding.SinceMs) });
    }

    // Servers are down now and then: silence says something only when it has lasted from one weekly look to the next.
    private static bool Tells(OriginFinding finding, Pace pace) =>
        finding.State != OriginState.Unreachable || finding.LookedMs - finding.SinceMs >= pace.OriginLookMs;
}
