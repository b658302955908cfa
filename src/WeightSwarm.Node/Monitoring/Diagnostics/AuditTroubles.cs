using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Copies of other nodes that are not what their holders say.</summary>
internal sealed class AuditTroubles(SwarmInbox inbox) : ITroubleSource
{
    /// <inheritdoc/>
    public async Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        var failed = await inbox.AskAsync(
            core => core?.View is { } view ? FailedOf(core, view).Count : 0, cancellation);
        return failed == 0 ? [] : [new Trouble(
            TroubleKinds.AuditsFailed, "", $"Copies of others that failed a check do not count: {failed}",
            "Others replace them; `weightswarm why MODEL` names their holders")];
    }

    /// <summary>The copies that failed an audit of this node's. What its holder has taken back is nobody's
    /// worry.</summary>
    public static IReadOnlyList<CopyKey> FailedOf(SwarmCore core, SwarmView view) =>
        [.. core.Audits.Failed.Keys.Where(copy => view.Models.Any(m => m.Entry.ModelId == copy.Model
            && m.Holders.Any(h => h.Node == copy.Holder && h.Verified.Contains(copy.Slice))))];
}
