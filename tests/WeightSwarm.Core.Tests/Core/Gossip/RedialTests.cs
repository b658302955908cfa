using System.Net;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Dials that follow a command or a change of address, rather than the backoff.</summary>
public sealed class RedialTests
{
    private static readonly IPEndPoint _address = CoreRig.GetPeerAddress(2), _other = CoreRig.GetPeerAddress(3);

    private readonly CoreRig _bench = new();

    [Fact]
    public void DialNow_IgnoresBackoff()
    {
        Assert.Equal([_address], DialNow(_address));
        Assert.True(_bench.Core.IsDialling(_address));
        Assert.Empty(DialNow(_address));

        _bench.Handle(new CoreInput.DialFailed(_address));
        Assert.False(_bench.Core.IsDialling(_address));
        Assert.Equal([_address], DialNow(_address));
    }

    [Fact]
    public void ReplacedAddress_IsNotDialledAgainAfterFailing()
    {
        DialNow(_address);
        _bench.Handle(new CoreInput.DialFailed(_address));
        _bench.Handle(new CoreInput.BootstrapRequested([_other]) { Replaced = [_address] });
        Assert.Equal([_other], _bench.Ticks(20_000).OfType<CoreOutput.DialPeerRequest>().Select(dial => dial.Address));
    }

    [Fact]
    public void TwoAddressesOfOneNode_OnlyFirstStartsHandshake()
    {
        var (first, _) = _bench.Open(2, outbound: true);
        var second = new SessionId(99);
        var outputs = _bench.Handle(new CoreInput.SessionOpened(second, new SimKey(7, 2).Id, Outbound: true, _other));
        Assert.NotNull(CoreRig.GetCloseReason(outputs, second));
        Assert.Null(CoreRig.GetCloseReason(outputs, first));
    }

    [Fact]
    public void InterfaceChanged_ClosesStreams()
    {
        var session = _bench.OpenEstablished(2, outbound: true);
        Assert.NotNull(CoreRig.GetCloseReason(_bench.Handle(new CoreInput.NetworkInterfaceChanged()), session));
        Assert.Empty(_bench.Core.Peers);
    }

    private List<IPEndPoint> DialNow(IPEndPoint address) =>
        [.. _bench.Handle(new CoreInput.BootstrapRequested([address]) { DialNow = true })
            .OfType<CoreOutput.DialPeerRequest>()
            .Select(dial => dial.Address)];
}
