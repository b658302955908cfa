using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Describes whether a model is still available, unchanged, at the URL that it came from.</summary>
public static class OriginStatusMessages
{
    /// <summary>Returns the host name of a model's origin, or "its origin" if it is unknown.</summary>
    public static string GetHost(ModelView model, ReplicationPolicy policy) =>
        OriginLocation.FromEntry(model.Entry, policy)?.Files.Host ?? "its origin";

    /// <summary>
    /// Describes a model's status at the URL that it came from, such as "is gone from HOST". That URL must have been
    /// checked already.
    /// </summary>
    public static string Format(ModelView model, ReplicationPolicy policy)
    {
        var (finding, host) = (model.Origin.Verdict!, GetHost(model, policy));
        var detail = finding.Detail.Length > 0 ? $" ({finding.Detail})" : "";
        return finding.State switch
        {
            OriginStatus.There => $"is still on {host}",
            OriginStatus.Unreachable => $"cannot be reached on {host}",
            OriginStatus.Moved => $"has been renamed on {host}{detail}",
            OriginStatus.LicenceChanged => $"now has a different licence on {host}{detail}",
            OriginStatus.Replaced => $"now has different files on {host}{detail}",
            OriginStatus.Gated => $"is gated on {host}",
            OriginStatus.Disabled => $"was disabled by {host}",
            _ => $"is gone from {host}",
        };
    }
}
