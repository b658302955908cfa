using WeightSwarm.Core.Announcing;

namespace WeightSwarm.Tests.Core.Announcing;

/// <summary>The ports that a node which listens on 6891 announces behind each kind of router.</summary>
public sealed class DhtPortTests
{
    [Theory]
    [InlineData(6891, new[] { 6891, 6891, 6891 }, "source")]
    [InlineData(6891, new[] { 6891, 1, 6891 }, "source")]
    [InlineData(6891, new int[0], "source")]
    [InlineData(6891, new[] { 40001, 52002, 33003 }, "6891")]
    [InlineData(16891, new[] { 40001, 52002 }, "16891")]
    [InlineData(6891, new[] { 40001, 40001, 40001 }, "source 6891")]
    [InlineData(6891, new[] { 40001 }, "source 6891")]
    [InlineData(16891, new[] { 6891, 6891 }, "source 16891")]
    [InlineData(16891, new int[0], "source 16891")]
    public void ForwardedPort_IsAlwaysAnnounced_AndTheSourcePortIfItIsStable(int outside, int[] seen, string expected)
    {
        var ports = DhtPort.ChooseForTorrent(outside, local: 6891, seen);

        Assert.Equal(expected, string.Join(' ', ports.Select(port => port.IsImplied ? "source" : $"{port.Number}")));
    }
}
