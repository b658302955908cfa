using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Tests.Core.Replication.Planning.Forecasts;

public sealed class CopyProgressTests
{
    private const long Mebibyte = 1 << 20;

    /// <summary>Four slices of 64 MiB: one stored, one half downloaded, one below its target and one at it.</summary>
    [Theory]
    [InlineData(false, 1000, 96)]
    [InlineData(true, 1000, 160)]
    [InlineData(false, 0, 32)]
    public void Progress_CoversAllThatThisNodeWillFetch(bool isPinned, long freeMebibytes, long leftMebibytes)
    {
        var view = new SwarmFixture().WithCopies(2).With(SwarmFixture.Model(0, slices: 4)).Nodes(1, 3)
            .Holds(1, 0, 1, 2, 3).Holds(3, 3).SeenBy(2);
        var self = view.Nodes[view.Self] with { FreeBytes = freeMebibytes * Mebibyte };
        view = view with { Nodes = view.Nodes.SetItem(view.Self, self) };
        int?[] percent = [100, 50, null, null];

        var progress = CopyProgress.Measure(
            view.Models[0].Entry, slice => percent[slice], isPinned, new SliceReplicaCounter(view, SwarmFixture.Now));

        Assert.Equal((96 * Mebibyte, leftMebibytes * Mebibyte), (progress.BytesDone, progress.BytesLeft));
    }
}
