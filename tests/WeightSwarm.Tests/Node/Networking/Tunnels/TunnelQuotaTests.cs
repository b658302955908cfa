using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Networking.Tunnels;

namespace WeightSwarm.Tests.Node.Networking.Tunnels;

public sealed class TunnelQuotaTests
{
    [Fact]
    public void OneNode_CannotTakeEverySlot_AndASlotIsReleasedOnce()
    {
        var (greedy, other) = (NodeId.FromPublicKey("greedy"u8), NodeId.FromPublicKey("other"u8));
        var quota = new TunnelQuota(total: 3, perNode: 2);
        using var first = quota.TryTake(greedy);
        using var second = quota.TryTake(greedy);
        Assert.Null(quota.TryTake(greedy));
        using var third = quota.TryTake(other);
        Assert.NotNull(third);
        Assert.Null(quota.TryTake(other));

        first!.Dispose();
        first.Dispose();

        Assert.NotNull(quota.TryTake(other));
        Assert.Null(quota.TryTake(greedy));
    }

    [Theory]
    [InlineData(4, 100)]
    [InlineData(100, 4)]
    public void SpareSlots_EndAtHalfOfTheLowerLimit(int total, int perNode)
    {
        var (quota, node) = (new TunnelQuota(total, perNode), NodeId.FromPublicKey("node"u8));

        Assert.Equal(2, Enumerable.Range(0, 8).Count(_ => quota.HasSpareSlot(node) && quota.TryTake(node) != null));
    }

    [Fact]
    public void ParallelTunnels_LeaveRoomForOtherNodes()
    {
        var (greedy, other) = (NodeId.FromPublicKey("greedy"u8), NodeId.FromPublicKey("other"u8));
        var quota = new TunnelQuota(total: 8, perNode: 8);

        Assert.Equal(4, Enumerable.Range(0, 8).Count(_ => quota.HasSpareSlot(greedy) && quota.TryTake(greedy) != null));
        Assert.Equal(2, Enumerable.Range(0, 8).Count(_ => quota.TryTake(greedy) is not null));
        Assert.Equal(2, Enumerable.Range(0, 8).Count(_ => quota.TryTake(other) is not null));
    }
}
