using FsCheck.Xunit;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Values;

public sealed class AdvertisedDiskSizeRounderTests
{
    [Theory]
    [InlineData(-5, 0)]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    [InlineData(5, 4)]
    [InlineData(6, 6)]
    [InlineData(7, 6)]
    [InlineData(350_000_000, 268_435_456)]
    [InlineData(long.MaxValue, 6_917_529_027_641_081_856)]
    public void Quantise_RoundsDownToAStep(long bytes, long step) =>
        Assert.Equal(step, AdvertisedDiskSizeRounder.Quantise(bytes));

    [Property]
    public bool Quantise_NeverExceedsAndLosesLessThanAThird(ulong draw)
    {
        var bytes = (long)(draw >> 1) | 1;
        var step = AdvertisedDiskSizeRounder.Quantise(bytes);
        return step <= bytes && (Int128)3 * step > (Int128)2 * bytes - 3
            && AdvertisedDiskSizeRounder.Quantise(step) == step;
    }
}
