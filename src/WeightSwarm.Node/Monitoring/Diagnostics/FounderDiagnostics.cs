using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports a founder that has long been gone, and an imported key that cannot replace it yet.</summary>
internal sealed class FounderDiagnostics(NetworkMembershipService network, NodeStore store, StateFolder state)
    : IDiagnosticSource
{
    // Also the time after which a node's last contact is forgotten.
    private static readonly long _absentMs = TimingProfile.Real.LostMs;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (network.HasWaitingKey)
            yield return new Diagnostic(
                DiagnosticKinds.KeyWaiting, "",
                "This node does not use the imported founder's key until it has caught up with another node",
                RemedyAction.Invite.Suggest(
                    command => "That takes a few minutes after one connects. If none does, open this node's ports, " +
                        $"and send another node's owner, or a newcomer, an invite from {command}",
                    "If no node connects, open this node's ports first. Catching up then takes a few minutes"));
        if (snapshot?.Reach is not { } reach || network.IsFounder || !IsFounderAbsent(snapshot, reach)) yield break;
        var waiting = string.Join(" or ", ListWaiting(snapshot, reach));
        var sudo = state.FolderPath == StateFolder.SystemPath ? ContainerEnvironment.Sudo : "";
        var kind = DiagnosticKinds.FounderAbsent;
        yield return new Diagnostic(
            waiting.Length > 0 ? kind : kind with { Severity = Severity.Note }, "",
            $"The founder has not been seen for over {DurationFormatter.Format(_absentMs)}" + (waiting.Length > 0
                ? $", and no curator can {waiting}"
                : ". Models are still repaired, but the rules cannot change, and its follow rules do not run"),
            "If the founder gave you its key, import it: " +
            $"`{sudo}weightswarm keys restore FILE`. " +
            (waiting.Length > 0 ? SigningKeySelector.SuccessorAdvice : "Otherwise, no action is needed"))
        {
            // It may be this node that was away.
            Deferred = reach.AwakeMs < reach.View.Policy.Timings.OnlineMs ? [""] : [],
        };
    }

    private bool IsFounderAbsent(DiagnosticSnapshot snapshot, PeerReachability reach)
    {
        var sinceMs = reach.Now.UnixMs - _absentMs;
        var node = snapshot.Charter!.FounderNode;
        if (snapshot.SignedCharter is not { } rules || rules.IssuedMs > sinceMs) return false;
        if (node is not null && WasSeen(node.Value, snapshot, sinceMs)) return false;
        // A newcomer has not watched for long enough, but can tell when the renewal of the rules is that overdue.
        return (node is not null && store.Membership.Get()?.JoinedMs <= sinceMs)
            || ExpiringCatalogueRecordSelector.IsDue(rules, sinceMs, clockSkewMs: _absentMs);
    }

    private bool WasSeen(NodeId node, DiagnosticSnapshot snapshot, long sinceMs) =>
        node == snapshot.Self || snapshot.Peers.Any(peer => peer.Peer == node)
        || store.Reputation.GetLastContactMs(node) > sinceMs;

    private IEnumerable<string> ListWaiting(DiagnosticSnapshot snapshot, PeerReachability reach)
    {
        var (charter, nowMs) = (snapshot.Charter!, reach.Now.UnixMs);
        var curators = charter.Curators
            .Where(curator => !curator.IsExpiredAt(nowMs) && WasSeen(curator.Key, snapshot, nowMs - _absentMs))
            .ToList();
        var models = snapshot.Proposals.Where(one => one.RejectionReason is null).Select(one => one.Entry)
            .Concat(store.Offers.List().Where(one => one.RejectionReason is null).Select(one => one.Entry))
            .Where(entry => !curators.Exists(curator => CanAccept(curator, entry)))
            .Select(entry => entry.Model).Distinct().ToList();
        if (models.Count > 0) yield return $"accept {SentenceFormatter.JoinFirst(models)}";
        var nodes = reach.View.Nodes.Values.Count(node => node.Standing == MemberStanding.Unapproved);
        if (nodes > 0 && curators.Count == 0) yield return $"approve {Plural.Format(nodes, "waiting node")}";

        bool CanAccept(Curator curator, CatalogueEntry entry)
        {
            var usedBytes = snapshot.Curation.Accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0;
            return charter.IsCurator(curator.Key, entry.Model, nowMs)
                && (curator.BudgetBytes == 0 || entry.Bytes <= curator.BudgetBytes - usedBytes);
        }
    }
}
