using System.Net;
using WeightSwarm.Core.Identity;
using WeightSwarm.Core.Messages;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class StaleAddressTests
{
    private const long ConnectTimeoutMs = 10_000;

    private readonly CoreBench _bench = new(drill: false);

    [Fact]
    public void NewInvite_AmongDeadPeersOfEarlierRuns_IsDialledPromptly()
    {
        var dead = Enumerable.Range(0, 256).Select(i => new Anchor(NodeId.Of([(byte)i]), CoreBench.AddressOf(i)));
        _bench.Handle(new CoreInput.Remembered(new EarlierRun { Reached = [.. dead] }));
        TimeOutDials(rounds: 6);
        var invite = IPEndPoint.Parse("10.1.0.1:7000");

        _bench.Handle(new CoreInput.Bootstrap([invite]));

        Assert.Contains(invite, TimeOutDials(rounds: 2));
    }

    private List<IPEndPoint> TimeOutDials(int rounds)
    {
        List<IPEndPoint> dialled = [];
        for (var round = 0; round < rounds; round++)
            foreach (var dial in _bench.Ticks(ConnectTimeoutMs).OfType<CoreOutput.Dial>())
            {
                dialled.Add(dial.Address);
                _bench.Handle(new CoreInput.DialFailed(dial.Address));
            }
        return dialled;
    }
}
