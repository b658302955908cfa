using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Api.Control;

internal static class UpstreamStatusMapper
{
    /// <summary>Describes whether a model is still available at its download origin; null if unknown.</summary>
    public static V1.OriginInfo? Map(ModelReplicationSnapshot model, ReplicationPolicy policy)
    {
        if (model.Origin.Verdict is not { } verdict) return null;
        return new V1.OriginInfo
        {
            State = FormatState(verdict.State),
            Host = UpstreamStatusMessages.GetHost(model, policy),
            Detail = verdict.Detail,
            Words = UpstreamStatusMessages.Format(model, policy),
            SinceMs = (ulong)verdict.SinceMs,
            LookedMs = (ulong)verdict.CheckedMs,
            SeenBy = (uint)model.Origin.Watchers.Count(watcher => watcher.Finding.State == verdict.State),
            ExtraCopies = (uint)(model.GetTarget(policy) - model.GetCataloguedTarget(policy)),
        };
    }

    private static string FormatState(DownloadOriginState state) => state switch
    {
        DownloadOriginState.There => "there",
        DownloadOriginState.Unreachable => "unreachable",
        DownloadOriginState.Moved => "moved",
        DownloadOriginState.LicenceChanged => "licence-changed",
        DownloadOriginState.Replaced => "replaced",
        DownloadOriginState.Gated => "gated",
        DownloadOriginState.Disabled => "disabled",
        _ => "gone",
    };
}
