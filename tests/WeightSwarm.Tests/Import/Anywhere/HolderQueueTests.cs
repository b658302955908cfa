using System.Net;
using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>Which announced addresses are asked, and in what order.</summary>
public sealed class HolderQueueTests
{
    private readonly HolderQueue _queue = new();

    [Theory]
    [InlineData("127.0.0.1:6890")]
    [InlineData("192.168.1.1:443")]
    [InlineData("169.254.1.1:80")]
    [InlineData("100.64.0.1:6890")]
    [InlineData("[::ffff:10.0.0.1]:6890")]
    [InlineData("[64:ff9b::a00:1]:6890")]
    [InlineData("[fd00::1]:6890")]
    [InlineData("45.1.1.1:0")]
    public void Take_UnusableAddress_IsNeverReturned(string address)
    {
        _queue.Add([IPEndPoint.Parse(address)]);

        Assert.Null(_queue.Take(expectsMore: false));
    }

    [Fact]
    public void Take_AfterAFloodFromOneSubnet_AsksALateHolderNextAndStopsAtTheLimit()
    {
        var late = IPEndPoint.Parse("45.2.2.2:6890");
        _queue.Add(Enumerable.Range(1, 20_000).Select(port => IPEndPoint.Parse($"45.1.1.{port % 200 + 1}:{port}")));
        Assert.Equal(HolderQueue.MaxAsked / 2, TakeAll(expectsMore: true).Count());

        _queue.Add([late, late]);

        Assert.Equal([late], TakeAll(expectsMore: true).ToList());
        Assert.Equal(HolderQueue.MaxAsked / 2 - 1, TakeAll(expectsMore: false).Count());
    }

    private IEnumerable<IPEndPoint> TakeAll(bool expectsMore)
    {
        while (_queue.Take(expectsMore) is { } address) yield return address;
    }
}
