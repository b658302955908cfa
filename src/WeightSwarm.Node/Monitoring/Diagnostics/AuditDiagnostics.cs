using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports copies on other nodes that failed an audit.</summary>
public sealed class AuditDiagnostics : IDiagnosticSource
{
    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return [];
        var failed = GetFailedCopies(snapshot.FailedAudits, reach.View);
        return failed.Count == 0 ? [] : [new Diagnostic(
            DiagnosticKinds.AuditsFailed, "",
            $"Copies on other nodes that failed a check and do not count towards the target: {failed.Count}" +
            NetworkDiagnostics.FormatMembers("Held by", reach.View, failed.Select(copy => copy.Holder)),
            new RemedyAction(RemedyActionKind.ShowModels, "why MODEL", "Show the models").Suggest(
                command => $"Nodes that have space replace failed copies; {command} shows which nodes hold them",
                "Nodes that have space replace failed copies. Each model's page shows which nodes hold it"))];
    }

    /// <summary>Returns the replicas that failed this node's audits but are still advertised.</summary>
    public static IReadOnlyList<ReplicaKey> GetFailedCopies(IEnumerable<ReplicaKey> failed, SwarmView view) =>
        [.. failed.Where(copy =>
            view.Find(copy.Model)?.Holders.Any(h => h.Node == copy.Holder && h.Verified.Contains(copy.Slice)) == true)];
}
