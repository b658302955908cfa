using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;

namespace WeightSwarm.Node.Api.Control;

internal static class DownloadOriginMapper
{
    /// <summary>Maps a model's availability at its download origin; null while that is unknown.</summary>
    public static V1.OriginInfo? Map(ModelReplicationSnapshot model, Policy policy)
    {
        if (model.Origin.Verdict is not { } verdict) return null;
        var host = DownloadOriginLocation.FromEntry(model.Entry, policy)?.Files.Host ?? "its origin";
        var (state, text) = Describe(verdict, host);
        return new V1.OriginInfo
        {
            State = state,
            Host = host,
            Detail = verdict.Detail,
            Words = text,
            SinceMs = (ulong)verdict.SinceMs,
            LookedMs = (ulong)verdict.CheckedMs,
            SeenBy = (uint)model.Origin.Watchers.Count(watcher => watcher.Finding.State == verdict.State),
            ExtraCopies = (uint)(model.GetTarget(policy) - model.GetCataloguedTarget(policy)),
        };
    }

    private static (string State, string Words) Describe(DownloadOriginCheckResult finding, string host)
    {
        var detail = finding.Detail.Length > 0 ? $" ({finding.Detail})" : "";
        return finding.State switch
        {
            DownloadOriginState.There => ("there", $"is still on {host}"),
            DownloadOriginState.Unreachable => ("unreachable", $"cannot be reached on {host}"),
            DownloadOriginState.Moved => ("moved", $"has been renamed on {host}{detail}"),
            DownloadOriginState.LicenceChanged => ("licence-changed", $"now has a different licence on {host}{detail}"),
            DownloadOriginState.Replaced => ("replaced", $"was replaced by other files on {host}{detail}"),
            DownloadOriginState.Gated => ("gated", $"is gated on {host}"),
            DownloadOriginState.Disabled => ("disabled", $"was disabled by {host}"),
            _ => ("gone", $"is gone from {host}"),
        };
    }
}
