using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Gossip;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Replicas;

namespace WeightSwarm.Tests.Node.Storage.Audits;

/// <summary>
/// A node whose only peer holds the whole model. The peer is at the other end of a gossip stream in memory, and answers
/// challenges with signed proofs, which it reads from the node's own files.
/// </summary>
internal sealed class ChallengedHolder : IPeerConnector, IAsyncDisposable
{
    private readonly EcdsaKey _key = new();
    private readonly AuditMessageExchange _exchange;
    private Task _stream = Task.CompletedTask;
    private int _answers;

    public ChallengedHolder()
    {
        _exchange = new(this, Streams, Node.Get<Clock>());
        Challenger = new(_exchange, Node.Get<MerkleLeafMapCache>(), Node.Get<SwarmHandle>());
    }

    public ReplicaRig Node { get; } = new();

    public PeerChallenger Challenger { get; }

    /// <summary>The peer's copy of the first slice, which has four pieces.</summary>
    public ReplicaKey Copy => new(_key.Id, Node.Key.Model, 0);

    /// <summary>Whether an answer, counted from 1, has corrupt data.</summary>
    public Func<int, bool> IsCorrupt { get; set; } = _ => false;

    /// <summary>The time at which the peer announced that it releases its copy; 0 if it has not.</summary>
    public long TicketMs { get; set; }

    /// <summary>Whether the peer can be reached for a challenge.</summary>
    public Func<Task<bool>> Connect { get; set; } = () => Task.FromResult(true);

    private GossipStreamTable Streams => Node.Get<GossipStreamTable>();

    /// <param name="others">The copies of further nodes, which have no stream.</param>
    public async Task StartAsync(params PeerCopy[] others)
    {
        await Node.HoldAsync(0, 1);
        var (network, entry) = (PeerHoldingsRig.CreateRig(Node.Content.Entry, others), Node.Content.Entry);
        var holding = new V1.Holding { Verified = ByteString.CopyFrom(SliceSet.All(entry.Slices).ToBitmap()) };
        network.Frame(network.OpenLink(2 + others.Length), CoreRig.Push(
            Sign(RecordKind.Node, [], new V1.Node()), Sign(RecordKind.Holding, entry.ModelId.ToArray(), holding)));
        Assert.Equal(1 + others.Length, network.Core.View!.Find(entry.ModelId)!.Holders.Length);
        Node.Core = network.Core;

        var peer = new PeerEnd(Answer);
        _stream = Streams.AcceptAsync(_key.Id, new IPEndPoint(IPAddress.Loopback, 1), peer, peer);
        Streams.Send(new SessionId(1), CoreRig.Hello());
        await Node.WaitUntilAsync(() => Streams.Peers.Count == 1, "the handshake");
    }

    public Task<bool> ConnectAsync(NodeId peer, TimeSpan timeout, CancellationToken cancellation) => Connect();

    public async ValueTask DisposeAsync()
    {
        await Streams.StopAsync(CancellationToken.None);
        await _stream;
        await Node.DisposeAsync();
        _key.Dispose();
    }

    private WeightSwarm.Core.Protocol.Records.Record Sign(RecordKind kind, byte[] subject, IMessage body) =>
        RecordEnvelopeCodec.Write(
            new SimulatedSigner(_key.PublicKey), TestRecords.Network, kind, subject, body, 1, TestRecords.Now.UnixMs,
            ttlMs: 30_000);

    private void Answer(PossessionChallenge challenge)
    {
        var proofs = Node.Get<SliceProver>().Prove(challenge)!;
        if (IsCorrupt(++_answers)) proofs[0] = proofs[0] with { Block = new byte[proofs[0].Block.Length] };
        _exchange.TryDeliver(PossessionChallengeAnswer.Create(
            _key, TestRecords.Network, challenge, V1.AnswerState.Held, proofs, TicketMs));
    }

    /// <summary>Signs like the simulator's keys, which are the only ones that the test core accepts.</summary>
    private sealed class SimulatedSigner(byte[] publicKey) : ISigner
    {
        public byte[] PublicKey => publicKey;

        public byte[] Sign(ReadOnlySpan<byte> data) =>
            SHA256.HashData([.. SHA256.HashData(publicKey), .. SHA256.HashData(data)]);
    }

    private sealed class PeerEnd(Action<PossessionChallenge> answer)
        : IAsyncStreamReader<V1.Frame>, IAsyncStreamWriter<V1.Frame>
    {
        private bool _hasSentHello;

        public V1.Frame Current => CoreRig.Hello();

        public WriteOptions? WriteOptions { get; set; }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (_hasSentHello) await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            return _hasSentHello = true;
        }

        public Task WriteAsync(V1.Frame message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(V1.Frame message, CancellationToken cancellationToken)
        {
            if (message.Challenge is { } challenge) answer(PossessionChallenge.Read(challenge)!);
            return Task.CompletedTask;
        }
    }
}
