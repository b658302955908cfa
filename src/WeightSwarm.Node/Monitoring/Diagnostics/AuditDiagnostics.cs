using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports copies on other nodes that failed an audit.</summary>
internal sealed class AuditDiagnostics(SwarmHandle swarm) : IDiagnosticSource
{
    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var (view, copies) = await swarm.QueryAsync(core => (core?.View, core?.Audits.Failed), cancellation);
        var failed = view is null ? 0 : GetFailedCopies(copies!.Keys, view).Count;
        return failed == 0 ? [] : [new Diagnostic(
            DiagnosticKinds.AuditsFailed, "",
            $"Copies on other nodes that failed an audit and do not count towards the target: {failed}",
            "The network replaces failed copies automatically; `weightswarm why MODEL` shows which nodes hold them")];
    }

    /// <summary>Returns the replicas that failed this node's audits but are still advertised.</summary>
    public static IReadOnlyList<ReplicaKey> GetFailedCopies(IEnumerable<ReplicaKey> failed, SwarmView view) =>
        [.. failed.Where(copy =>
            view.Find(copy.Model)?.Holders.Any(h => h.Node == copy.Holder && h.Verified.Contains(copy.Slice)) == true)];
}
