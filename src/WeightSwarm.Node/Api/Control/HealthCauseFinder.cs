using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Finds the network problems that explain poor model health.</summary>
internal sealed class HealthCauseFinder(SwarmHandle swarm, NetworkMembershipService network, PortForwardingAdvice ports)
{
    /// <summary>Adds the problems to a reply. <paramref name="reach"/> is null without the network rules.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    public void AddTo(HealthReply reply, PeerReachability? reach, Hash256? only)
    {
        reply.CutOff = reach is null ? (swarm.Current ?? throw SwarmHandle.NoNetwork()).Peers.IsEmpty
            : !reach.Connectivity.HasPeers && reach.View.Nodes.Keys.Any(node => node != reach.View.Self);
        reply.Troubles.AddRange(Find(reply, reach, only, ports.Text).OfType<Diagnostic>().Select(DiagnosticMapper.Map));
    }

    // A check that passes yields null.
    private IEnumerable<Diagnostic?> Find(HealthReply reply, PeerReachability? reach, Hash256? only, string portAdvice)
    {
        if (reach is null)
        {
            if (reply.CutOff) yield return NetworkDiagnostics.CreateNotJoined(portAdvice);
            yield break;
        }
        if (reply.CutOff || new AlertEvaluator(reach).CheckIsolation() != AlertState.None)
            yield return NetworkDiagnostics.CreateIsolated(reach, portAdvice);
        else if (!reach.Others.Any() && portAdvice.Length > 0)
            yield return NetworkDiagnostics.CreateNoSpareNode(reach, portAdvice);
        yield return UnreachableHolderDiagnostics.Check(ModelHealthHandler.Select(reach, only), portAdvice);
        if (reply.Models.Count == 0 || reply.Models.Any(model => model.StalledBy == DiagnosticKinds.SharedSubnet.Name))
            yield return SharedSubnetCheck.Check(reach.View, reach.Now, network.IsFounder);
    }
}
