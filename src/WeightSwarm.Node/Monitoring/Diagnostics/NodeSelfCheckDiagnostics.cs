using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports conditions that make this node's view of the network unreliable: a wrong clock, another node with the same
/// node key, overload or a mass outage.
/// </summary>
internal sealed class NodeSelfCheckDiagnostics : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is null) yield break;
        if (snapshot.PeersAheadMs is not 0 and var ahead)
            yield return new Diagnostic(
                DiagnosticKinds.ClockWrong, "",
                $"The clock of this machine is {DurationFormatter.Format(Math.Abs(ahead))} " +
                $"{(ahead < 0 ? "ahead of" : "behind")} the other nodes' clocks; they ignore this node's copies " +
                "until the clock is corrected",
                $"Turn on time synchronisation{ContainerEnvironment.OnHost}: `sudo timedatectl set-ntp true`. " +
                "The node then recovers automatically. If this machine's clock is correct, the owners of those " +
                "other nodes must fix theirs");
        else if (snapshot.ClockBehindStoreMs is not 0 and var behind)
            yield return new Diagnostic(
                DiagnosticKinds.ClockWrong, "",
                $"The clock of this machine is {DurationFormatter.Format(behind)} behind the newest data that this " +
                "node has stored",
                $"Turn on time synchronisation{ContainerEnvironment.OnHost}: `sudo timedatectl set-ntp true`. " +
                "If the clock is already correct, the data was stored while it was fast; the node recovers " +
                "automatically once it connects to another node");
        if (snapshot.CloneReason is not null)
            yield return new Diagnostic(
                DiagnosticKinds.KeyShared, "",
                "Another node is running with this node's key; neither takes new copies until one of them stops",
                "Stop one of the two nodes that share this key, and give it its own state folder. The other " +
                "resumes by itself within an hour");
        if (snapshot.DegradedReason is not null)
            yield return new Diagnostic(
                DiagnosticKinds.MachineBusy, "", "This machine is busy, or its network is slow: copying is paused",
                "Copying resumes automatically when the machine and its network respond normally again");
        if (snapshot.CircuitBreakerOpen)
            yield return new Diagnostic(
                DiagnosticKinds.ManyNodesGone, "",
                "Many nodes went offline together: for now, only models close to being lost are copied",
                "No action is needed, unless this machine's own connection is at fault");
    }
}
