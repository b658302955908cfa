using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Routes the gossip frames that the protocol state machine does not handle: requests for manifests and .torrents,
/// audit challenges and responses, and the BitTorrent addresses of peers that store data this node is fetching.
/// </summary>
internal sealed class GossipFrameRouter(
    GossipStreamTable sessions, PeerMetadataServer content, ProofChallengeExchange exchange,
    PossessionProofServer possessionProofs,
    TimedChallengeServer timed, FetchProgressProofServer progress, ReplicaWorkQueue fetches)
{
    /// <summary>Passes a frame to its handler. An unrequested response counts as a protocol violation.</summary>
    public void Route(SessionId session, Frame frame)
    {
        var stream = sessions.Find(session);
        var isExpected = frame.KindCase switch
        {
            Frame.KindOneofCase.ContentPart => content.TryDeliver(frame.ContentPart),
            Frame.KindOneofCase.Answer => exchange.TryDeliver(frame.Answer),
            _ => true,
        };
        if (stream is null) return;
        if (isExpected) Serve(stream, frame);
        else sessions.ReportViolation(stream, ProtocolViolation.Unasked, $"unsolicited {frame.KindCase}");
    }

    private void Serve(GossipStream stream, Frame frame)
    {
        switch (frame.KindCase)
        {
            case Frame.KindOneofCase.ContentGet: content.Serve(frame.ContentGet, stream.Send); break;
            case Frame.KindOneofCase.Call: OnCall(stream, frame.Call); break;
            case Frame.KindOneofCase.Challenge: RouteChallenge(stream, frame.Challenge); break;
        }
    }

    private void OnCall(GossipStream stream, Call call)
    {
        if (call.Port is > 0 and <= IPEndPoint.MaxPort && Hash256.TryRead(call.Model.Span, out var model))
            fetches.Post(new ReplicaWorkQueue.PeerCalled(model, new IPEndPoint(stream.Remote.Address, (int)call.Port)));
    }

    private void RouteChallenge(GossipStream stream, Challenge challenge)
    {
        if (challenge.Spans > 0) timed.Serve(challenge, stream.Peer, stream.Send);
        else if (!challenge.Parts.IsEmpty) progress.Serve(challenge, stream.Peer, stream.Send);
        else possessionProofs.Serve(challenge, stream.Peer, stream.Send);
    }
}
