using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// The owner's acknowledgement that a node alone in its network has the only copy of each model. It downgrades the
/// single-copy warnings to an informational note, and changes no count, risk level or decision. Thread-safe.
/// </summary>
internal sealed class SingleCopyAcknowledgement(
    NodeStore store, NetworkMembershipService network, SwarmCoreWorkQueue inbox)
{
    /// <summary>
    /// Creates the note that replaces the single-copy warnings once the owner has acknowledged them. It includes port
    /// forwarding advice, in case an invited node is failing to connect, which this node cannot detect.
    /// </summary>
    public static Diagnostic CreateNote(string portAdvice) => new(
        DiagnosticKinds.SingleCopy, "",
        "This node is alone in its network, so a model is lost if its disk fails. You have acknowledged that; " +
        "damage and loss are still reported" + (portAdvice.Length == 0 ? ""
            : $". If someone has used an invite, their node cannot reach this one. {portAdvice}"),
        "To report single copies as a problem again: " +
        "`weightswarm acknowledge single-copy --undo`");

    public static bool IsAlone(SwarmView view) => view.Nodes.Keys.All(node => node == view.Self);

    /// <exception cref="ControlException">The node has no network, or is not alone in it.</exception>
    public async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        var (id, view) = await inbox.QueryNetworkAsync(core => (core.Network, core.View), cancellation);
        if (view is null || !IsAlone(view))
            throw new ControlException(
                CommandExitCode.Refused, "not-alone",
                "this node's network has other nodes, so a model with a single copy is a problem that they can fix: " +
                "`weightswarm doctor` shows what prevents more copies");
        if (store.SingleCopy.IsSetFor(id)) return;
        store.SingleCopy.Save(id);
        // Otherwise recipients would be told that these are resolved, and a loss soon after would count as reported.
        store.Notices.ForgetProblem(DiagnosticKinds.ModelAtRisk.Name);
        store.Notices.ForgetProblem(DiagnosticKinds.NoSpareNode.Name);
    }

    public void Withdraw() => store.SingleCopy.Save(null);

    /// <summary>
    /// Whether the owner's acceptance of having only one copy of each model still applies. It ends permanently when
    /// another node joins, so that it cannot hide the later loss of that node's copies.
    /// </summary>
    public bool AppliesTo(SwarmView view)
    {
        if (network.Network is not { } id || !store.SingleCopy.IsSetFor(id)) return false;
        if (IsAlone(view)) return true;
        try
        {
            Withdraw();
        }
        catch (NodeStoreException e) when (e is not DatabaseCorruptException)
        {
            // A full disk must not stop the check that reports it. The next check tries again.
        }
        return false;
    }
}
