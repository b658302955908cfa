using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Replicas;

namespace WeightSwarm.Tests.Node.Storage.Audits;

public sealed class AuditMessageExchangeTests
{
    [Fact]
    public async Task LateAnswer_ProvesNothing_ButIsNoViolation_UnlessItIsRepeated()
    {
        await using var rig = new ReplicaRig();
        var (time, nonce, timeout) = (new FakeTimeProvider(), new Nonce(1), TimeSpan.FromSeconds(2));
        var exchange = new AuditMessageExchange(new Connected(), rig.Get<GossipStreamTable>(), new Clock(time));
        var sent = exchange.SendAsync(default, nonce, new V1.Challenge(), timeout, CancellationToken.None);

        time.Advance(timeout);
        Assert.Equal((null, true), await sent);

        var answer = new V1.Answer { Nonce = ByteString.CopyFrom(nonce.ToArray()) };
        Assert.True(exchange.TryDeliver(answer));
        Assert.False(exchange.TryDeliver(answer));
    }

    private sealed class Connected : IPeerConnector
    {
        public Task<bool> ConnectAsync(NodeId peer, TimeSpan timeout, CancellationToken cancellation) =>
            Task.FromResult(true);
    }
}
