using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>Passes each of the core's outputs to the service that carries it out. Never blocks.</summary>
internal sealed class CoreOutputExecutor(
    GossipStreamTable streams, GossipFrameRouter router, ReplicaWorkQueue replicas, AuditSender audits,
    GossipAdmissionControl admission, Clock clock)
{
    public void Execute(CoreOutput output)
    {
        // Polling loops act on these changes. Pings, routine audits and renewals leave the node idle.
        if (output is CoreOutput.SaveRecordRequest { Record.Kind: not (RecordKind.Renewal or RecordKind.AuditReport) }
            or CoreOutput.SaveHolderHistoryRequest)
            clock.ReportActivity();
        switch (output)
        {
            case CoreOutput.SendFrameRequest send: streams.Send(send.Session, send.Frame); break;
            case CoreOutput.DialPeerRequest dial: streams.Dial(dial.Address, dial.Peer); break;
            case CoreOutput.DialBackRequest dialBack: streams.DialBack(dialBack); break;
            case CoreOutput.CloseSessionRequest close: streams.Close(close.Session, close.Reason); break;
            case CoreOutput.BanPeerRequest ban: admission.AddBan(ban.Details); break;
            case CoreOutput.ContentFrameReceived content: router.Route(content.Session, content.Frame); break;
            case CoreOutput.StartFetchRequest start: replicas.Start(start.Model, start.Slice); break;
            case CoreOutput.PrefetchRequest prefetch: replicas.Prefetch(prefetch); break;
            case CoreOutput.StopFetchRequest stop: replicas.Stop(stop.Model, stop.Slice); break;
            case CoreOutput.PossessionChallengeRequest request: audits.Enqueue(request); break;
            case CoreOutput.StartFullProofRequest request: audits.Enqueue(request); break;
            case CoreOutput.AuditChallengeRequest request: audits.Enqueue(request); break;
            case CoreOutput.DownloadProofChallengeRequest request: audits.Enqueue(request); break;
            case CoreOutput.TrashSliceRequest release: replicas.MoveToTrash(release); break;
        }
    }
}
