using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Records that the owner of a one-node network accepts having a single copy of each model. This only turns the
/// warnings about it into a note; replication and risk levels are unaffected. Thread-safe.
/// </summary>
internal sealed class SingleCopyAcknowledgement(
    NodeStore store, NetworkMembershipService network, SwarmCoreWorkQueue inbox)
{
    /// <summary>
    /// Creates the note that is shown instead of warnings about single copies. It advises on port forwarding, because
    /// this node cannot tell whether an invited node is trying and failing to connect.
    /// </summary>
    public static Diagnostic CreateNote(string portAdvice) => new(
        DiagnosticKinds.SingleCopy, "",
        "This node is alone in its network, so a model is lost if its disk fails. You have acknowledged that; " +
        "damage and loss are still reported" + (portAdvice.Length == 0 ? ""
            : $". If someone has tried to join with an invite, their node cannot reach this one. {portAdvice}"),
        "To report single copies as a problem again: `weightswarm acknowledge single-copy --undo`");

    public static bool IsAlone(SwarmView view) => view.Nodes.Keys.All(node => node == view.Self);

    /// <exception cref="CommandException">The node has no network, or is not alone in it.</exception>
    public async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        var (id, view) = await inbox.QueryNetworkAsync(core => (core.Network, core.View), cancellation);
        if (view is null || !IsAlone(view))
            throw new CommandException(
                CommandExitCode.Refused, "not-alone",
                "this network has other nodes, which could hold more copies: " +
                "`weightswarm doctor` shows why they do not");
        if (store.SingleCopy.IsSetFor(id)) return;
        store.SingleCopy.Save(id);
        // Otherwise recipients would be told that these are resolved, and a loss soon after would count as reported.
        store.Notifications.ForgetProblem(DiagnosticKinds.ModelAtRisk.Name);
        store.Notifications.ForgetProblem(DiagnosticKinds.NoSpareNode.Name);
    }

    public void Withdraw() => store.SingleCopy.Save(null);

    /// <summary>
    /// Whether the acknowledgement still applies. It is withdrawn as soon as another node joins, so that the warnings
    /// return if that node later leaves.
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
