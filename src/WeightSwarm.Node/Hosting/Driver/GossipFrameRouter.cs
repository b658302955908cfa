using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Routes the gossip frames that the protocol state machine does not handle: requests for manifests and .torrents,
/// audit challenges and responses, and requests to open a BitTorrent connection or a tunnel.
/// </summary>
internal sealed class GossipFrameRouter(
    GossipStreamTable streams, PeerMetadataServer metadata, AuditMessageExchange exchange,
    AuditResponder audits, TunnelAcceptor tunnels, ReplicaWorkQueue replicas)
{
    /// <summary>Passes a frame to its handler. An unrequested response counts as a protocol violation.</summary>
    public void Route(SessionId session, Frame frame)
    {
        var stream = streams.Find(session);
        var isExpected = frame.KindCase switch
        {
            Frame.KindOneofCase.ContentPart =>
                stream is not null && metadata.TryDeliver(stream.Peer, frame.ContentPart),
            Frame.KindOneofCase.Answer => exchange.TryDeliver(frame.Answer),
            _ => true,
        };
        if (stream is null) return;
        if (isExpected) Serve(stream, frame);
        else streams.ReportViolation(stream, ProtocolViolation.Unasked, $"unsolicited {frame.KindCase}");
    }

    private void Serve(GossipStream stream, Frame frame)
    {
        switch (frame.KindCase)
        {
            case Frame.KindOneofCase.ContentGet: metadata.Serve(frame.ContentGet, stream.Send); break;
            case Frame.KindOneofCase.Call: OnCall(stream, frame.Call); break;
            case Frame.KindOneofCase.TunnelOffer: tunnels.OnOffer(stream.Peer, frame.TunnelOffer); break;
            case Frame.KindOneofCase.Challenge: audits.Serve(frame.Challenge, stream.Peer, stream.Send); break;
        }
    }

    private void OnCall(GossipStream stream, Call call)
    {
        if (call.Port is 0 or > IPEndPoint.MaxPort || !Hash256.TryRead(call.Model.Span, out var model)) return;
        foreach (var address in streams.GetAddresses(stream))
            replicas.Post(new ReplicaWorkQueue.DialBackRequested(model, new IPEndPoint(address, (int)call.Port)));
    }
}
