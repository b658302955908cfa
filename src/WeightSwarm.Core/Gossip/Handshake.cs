using System.Net.Sockets;
using System.Security.Cryptography;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Decides when this node sends its hello. The hello reveals the network id, and anyone who has that can join. In a
/// private network, the peer must therefore first prove that it already knows the id.
/// </summary>
internal sealed class Handshake(NodeId self, GossipRecordSet records, CoreOutbox outbox)
{
    private const uint Protocol = 1;

    /// <summary>The port on which this node listens for gossip; 0 for none.</summary>
    public int GossipPort { get; set; }

    /// <summary>The gossip port advertised to IPv6 peers, which is not affected by router port mapping.</summary>
    public int IPv6GossipPort { get; set; }

    public string Version { get; set; } = "";

    // An invite does not specify whether its network is private.
    private bool IsIdSecret => records.Charter?.Policy.IsPrivate ?? true;

    /// <summary>
    /// Computes the HMAC with which a connecting node proves that it knows the network id. It covers both nodes'
    /// TLS-authenticated ids, so the listener cannot replay it to another member or back to the sender.
    /// </summary>
    public static byte[] ComputeProof(NetworkId network, NodeId dialler, NodeId listener) => HMACSHA256.HashData(
        network.Hash.ToArray(),
        (byte[])[.. "weightswarm/membership/1\0"u8, .. dialler.Hash.ToArray(), .. listener.Hash.ToArray()]);

    /// <summary>Sends the first frame: the hello in a public network, and otherwise the dialler's proof.</summary>
    public void Start(GossipSession session)
    {
        if (!IsIdSecret) SendHello(session);
        else if (session.Outbound)
            outbox.Send(session.Id, new V1.Frame
            {
                Membership = new V1.Membership
                {
                    Proof = ByteString.CopyFrom(ComputeProof(records.Network, self, session.Peer)),
                },
            });
    }

    public bool IsValid(GossipSession session, V1.Membership membership) => CryptographicOperations.FixedTimeEquals(
        membership.Proof.Span, ComputeProof(records.Network, session.Peer, self));

    public bool IsOwnNetwork(V1.Hello hello) =>
        CryptographicOperations.FixedTimeEquals(hello.NetworkId.Span, records.Network.Hash.ToArray());

    /// <summary>Sends the hello, unless it was sent on this stream before.</summary>
    public void SendHello(GossipSession session)
    {
        if (session.HelloSent) return;
        session.HelloSent = true;
        var isIPv6 = session.Remote.AddressFamily == AddressFamily.InterNetworkV6;
        outbox.Send(session.Id, new V1.Frame
        {
            Hello = new V1.Hello
            {
                NetworkId = ByteString.CopyFrom(records.Network.Hash.ToArray()),
                Protocol = Protocol,
                GossipPort = (uint)(isIPv6 ? IPv6GossipPort : GossipPort),
                ObservedIp = ByteString.CopyFrom(session.IsRelayed ? [] : session.Remote.Address.GetAddressBytes()),
                Version = Version,
                KeepsCatalogue = true,
                KeepsCommits = true,
                ScalesLimits = true,
            },
        });
    }
}
