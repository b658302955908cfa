using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports copies on other nodes that failed an audit.</summary>
internal sealed class AuditDiagnostics(SwarmCoreWorkQueue inbox) : IDiagnosticSource
{
    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var failed = await inbox.QueryAsync(
            core => core?.View is { } view ? GetFailedCopies(core, view).Count : 0, cancellation);
        return failed == 0 ? [] : [new Diagnostic(
            DiagnosticKinds.AuditsFailed, "", $"Copies on other nodes that failed an audit and do not count: {failed}",
            "Other nodes will replace them; `weightswarm why MODEL` lists their holders")];
    }

    /// <summary>Returns the replicas that failed this node's audits but are still advertised.</summary>
    public static IReadOnlyList<ReplicaKey> GetFailedCopies(SwarmCore core, SwarmView view) =>
        [.. core.Audits.Failed.Keys.Where(copy => view.Models.Any(m => m.Entry.ModelId == copy.Model
            && m.Holders.Any(h => h.Node == copy.Holder && h.Verified.Contains(copy.Slice))))];
}
