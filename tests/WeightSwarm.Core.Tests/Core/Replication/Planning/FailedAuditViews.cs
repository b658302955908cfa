using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Tests.Core.Replication.Planning;

internal static class FailedAuditViews
{
    /// <summary>Returns a view in which these copies of the first model failed an audit 90 s ago.</summary>
    public static SwarmView WithFailedAudits(this SwarmView view, params IEnumerable<(int Node, int Slice)> failed) =>
        view with
        {
            FailedAudits = view.FailedAudits.AddRange(failed.Select(f => KeyValuePair.Create(
                new ReplicaKey(SwarmFixture.Id(f.Node), view.Models[0].Entry.ModelId, f.Slice),
                SwarmFixture.Now.UnixMs - 90_000))),
        };
}
