using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class StaleAddressTests
{
    private const long ConnectTimeoutMs = 10_000;

    private readonly CoreRig _bench = new(drill: false);

    [Fact]
    public void NewInvite_AmongDeadPeersOfEarlierRuns_IsDialledPromptly()
    {
        var dead = Enumerable.Range(0, 256)
            .Select(i => new RememberedPeer(NodeId.FromPublicKey([(byte)i]), CoreRig.GetPeerAddress(i)));
        _bench.Handle(new CoreInput.SavedPeersLoaded(new SavedPeerState { Reached = [.. dead] }));
        TimeOutDials(rounds: 6);
        var invite = IPEndPoint.Parse("10.1.0.1:7000");

        _bench.Handle(new CoreInput.BootstrapRequested([invite]));

        Assert.Contains(invite, TimeOutDials(rounds: 2));
    }

    /// <summary>Addresses of one network share 64 slots of the address book, so some of these pairs collide.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Address_InTheSameSlotAsADeadOne_IsStillDialled(bool isFromAnInvite)
    {
        var dead = IPEndPoint.Parse("10.1.0.1:7000");
        Assert.All(Enumerable.Range(7001, 256), port =>
        {
            var (bench, live) = (new CoreRig(drill: false), new IPEndPoint(dead.Address, port));
            bench.Handle(new CoreInput.BootstrapRequested([dead]));
            bench.Handle(
                isFromAnInvite ? new CoreInput.BootstrapRequested([live]) : new CoreInput.AddressesDiscovered([live]));
            Assert.Contains(live, bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>().Select(dial => dial.Address));
        });
    }

    [Fact]
    public void Address_WhoseConnectionThisNodeRejected_IsDialledAgain()
    {
        var address = CoreRig.GetPeerAddress(2);
        _bench.Handle(new CoreInput.BootstrapRequested([address]));
        Assert.Single(_bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>());
        // Four streams per peer are the limit.
        for (var stream = 0; stream < 4; stream++) _bench.Open(2);

        var (session, outputs) = _bench.Open(2, outbound: true);

        Assert.NotNull(CoreRig.GetCloseReason(outputs, session));
        Assert.Contains(address, TimeOutDials(rounds: 3));
    }

    private List<IPEndPoint> TimeOutDials(int rounds)
    {
        List<IPEndPoint> dialled = [];
        for (var round = 0; round < rounds; round++)
            foreach (var dial in _bench.Ticks(ConnectTimeoutMs).OfType<CoreOutput.DialPeerRequest>())
            {
                dialled.Add(dial.Address);
                _bench.Handle(new CoreInput.DialFailed(dial.Address));
            }
        return dialled;
    }
}
