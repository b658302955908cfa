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
    [InlineData(63, 63)]
    [InlineData(65, 64)]
    [InlineData(66, 66)]
    [InlineData(350_000_000, 343_932_928)]
    [InlineData(long.MaxValue, 63L << 57)]
    public void Quantise_RoundsDownToAStep(long bytes, long step) =>
        Assert.Equal(step, AdvertisedDiskSizeRounder.Quantise(bytes));

    [Property]
    public bool Quantise_NeverExceedsAndLosesAtMostThreePercent(ulong draw)
    {
        var bytes = (long)(draw >> 1) | 1;
        var step = AdvertisedDiskSizeRounder.Quantise(bytes);
        return step <= bytes && (Int128)33 * step > (Int128)32 * bytes
            && AdvertisedDiskSizeRounder.GetUpperBound(step) >= bytes
            && AdvertisedDiskSizeRounder.Quantise(step) == step;
    }
}
