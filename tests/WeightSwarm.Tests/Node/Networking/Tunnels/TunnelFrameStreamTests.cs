using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Tunnels;

namespace WeightSwarm.Tests.Node.Networking.Tunnels;

public sealed class TunnelFrameStreamTests
{
    [Fact]
    public async Task Frame_HasABigEndianLengthPrefix_AndIsReadBack()
    {
        using var bytes = new MemoryStream();
        var (frames, frame) = (new TunnelFrameStream(bytes), new V1.Frame { Reached = new() { Dialled = true } });

        await frames.WriteAsync(frame);

        Assert.Equal("000000058201020801", Convert.ToHexStringLower(bytes.ToArray()));
        bytes.Position = 0;
        Assert.True(await frames.MoveNext(default));
        Assert.Equal(frame, frames.Current);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("0000", false)]
    [InlineData("000000058201", false)]
    [InlineData("00040001", true)]
    [InlineData("ffffffff", true)]
    [InlineData("00000002ffff", true)]
    public async Task BadInput_EndsTheStream_AndIsAViolationOnlyIfFullyReceived(string hex, bool isViolation)
    {
        using var bytes = new MemoryStream(Convert.FromHexString(hex));

        var error = await Assert.ThrowsAnyAsync<Exception>(() => new TunnelFrameStream(bytes).MoveNext(default));

        Assert.True(GossipStreamErrorClassifier.IsStreamEnd(error));
        Assert.Equal(isViolation, GossipStreamErrorClassifier.IsMalformedInput(error));
    }
}
