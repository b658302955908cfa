using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes the results of origin checks.</summary>
public static class OriginStatusMapper
{
    /// <summary>Describes whether a model is still available at its download origin; null if unknown.</summary>
    public static V1.OriginInfo? Map(ModelView model, ReplicationPolicy policy)
    {
        if (model.Origin.Verdict is not { } verdict) return null;
        return new V1.OriginInfo
        {
            State = FormatState(verdict.State),
            Host = OriginStatusMessages.GetHost(model, policy),
            Detail = verdict.Detail,
            Words = OriginStatusMessages.Format(model, policy),
            SinceMs = (ulong)verdict.SinceMs,
            LookedMs = (ulong)verdict.CheckedMs,
            SeenBy = (uint)model.Origin.Watchers.Count(watcher => watcher.Finding.State == verdict.State),
            ExtraCopies = (uint)(model.GetTarget(policy) - model.GetCataloguedTarget(policy)),
        };
    }

    private static string FormatState(OriginStatus state) => state switch
    {
        OriginStatus.There => "there",
        OriginStatus.Unreachable => "unreachable",
        OriginStatus.Moved => "moved",
        OriginStatus.LicenceChanged => "licence-changed",
        OriginStatus.Replaced => "replaced",
        OriginStatus.Gated => "gated",
        OriginStatus.Disabled => "disabled",
        _ => "gone",
    };
}
