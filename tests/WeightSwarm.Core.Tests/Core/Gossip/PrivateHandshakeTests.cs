using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Protocol;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;
using Kind = WeightSwarm.V1.Frame.KindOneofCase;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class PrivateHandshakeTests
{
    private static readonly NodeId _self = TestRecords.Alice.Id, _peer = TestRecords.Bob.Id;

    private readonly CoreRig _bench = new(drill: false);

    public PrivateHandshakeTests() => _bench.Publish(ReplicationPolicy.Default with { IsPrivate = true });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void SilentDialler_ReceivesNoFrames(bool hasCharter)
    {
        var bench = hasCharter ? _bench : new CoreRig(drill: false);
        var (session, opened) = bench.Open(2);
        var published =
            bench.Handle(new CoreInput.RecordPublishRequested(TestRecords.Entry(TestRecords.Founder, "org/model")));
        List<CoreOutput> outputs = [.. opened, .. published, .. bench.Ticks(15_000)];
        Assert.Empty(GetFramesTo(outputs, session));
        Assert.Equal("silent", GetCloseReason(outputs, session));
    }

    [Fact]
    public void Dialler_WithAProofOrALegacyHello_ReceivesOneHello()
    {
        var (session, _) = _bench.Open(2);
        Assert.Equal([Kind.Hello], Kinds(_bench.Frame(session, Proof(_peer, _self)), session));
        Assert.DoesNotContain(Kind.Hello, Kinds(_bench.Frame(session, Hello()), session));
        Assert.Single(_bench.Core.Peers);

        var (old, _) = _bench.Open(3);
        Assert.Equal(Kind.Hello, Kinds(_bench.Frame(old, Hello()), old)[0]);
    }

    [Fact]
    public void Proof_WithWrongKeyDirectionOrNetwork_IsRejected()
    {
        var other = new SimKey(7, 3).Id;
        V1.Frame[] frames =
        [
            Proof(other, _self), Proof(_peer, other), Proof(_self, _peer), Proof(_peer, _self, new NetworkId(default)),
            new() { Membership = new() }, Hello(new byte[32]), Hello([]),
        ];
        foreach (var frame in frames)
        {
            var (session, _) = _bench.Open(2);
            var outputs = _bench.Frame(session, frame);
            Assert.Empty(GetFramesTo(outputs, session));
            Assert.Equal("another network", GetCloseReason(outputs, session));
        }
    }

    [Fact]
    public void Dialler_SendsOnlyItsProof_UntilTheListenerShowsTheId()
    {
        var (session, opened) = _bench.Open(2, outbound: true);
        Assert.Equal([Proof(_self, _peer)], GetFramesTo(opened, session));
        Assert.Equal(Kind.Hello, Kinds(_bench.Frame(session, Hello()), session)[0]);

        var (echoing, sent) = _bench.Open(3, outbound: true);
        var outputs = _bench.Frame(echoing, GetFramesTo(sent, echoing)[0]);
        Assert.Empty(GetFramesTo(outputs, echoing));
        Assert.NotNull(GetCloseReason(outputs, echoing));
    }

    [Fact]
    public void Proof_MatchesTheVector()
    {
        static NodeId Filled(byte value) => new(new(Enumerable.Repeat(value, 32).ToArray()));
        var vector = Vectors.LoadSection("frames", "frames").EnumerateArray()
            .Single(v => v.Text("kind") == "membership");
        Assert.Equal(
            vector.Bytes("frame"),
            Proof(Filled(1), Filled(2), new NetworkId(Vectors.Load("keys").Hash("network"))).ToByteArray());
    }

    private static List<Kind> Kinds(IEnumerable<CoreOutput> outputs, SessionId session) =>
        GetFramesTo(outputs, session).ConvertAll(frame => frame.KindCase);

    private static V1.Frame Proof(NodeId dialler, NodeId listener, NetworkId? network = null) => new()
    {
        Membership = new()
        {
            Proof = ByteString.CopyFrom(Handshake.ComputeProof(network ?? TestRecords.Network, dialler, listener)),
        },
    };
}
