using WeightSwarm.Import.Downloads.Jobs;

namespace WeightSwarm.Tests.Import.Downloads;

public sealed class DownloadLayoutTests
{
    private static readonly Guid _first = Guid.NewGuid(), _second = Guid.NewGuid();

    [Theory]
    [InlineData(20, 13, true)]
    [InlineData(20, 12, false)]
    [InlineData(19, 19, false)]
    public void Spread_KeepsFilesWhole_AndLeavesRoomToUniteASlice(long first, long second, bool fits)
    {
        var room = new Dictionary<Guid, long> { [_first] = first, [_second] = second };
        Assert.Equal(fits ? true : null, Create(10, 10, 10).Spread(room)?.Fits(room));
    }

    [Fact]
    public void Spread_StartedFile_StaysInItsFolder()
    {
        var layout = Create(4, 10, 10).Spread(new Dictionary<Guid, long> { [_first] = 4, [_second] = 100 })!;
        Assert.Equal([_first, _second, _second], layout.Files.Select(file => file.Donation));
        Assert.Equal(23, layout.GetNeededBytes()[_second]);
    }

    private static DownloadLayout Create(params long[] missing) =>
        new([.. missing.Select((bytes, index) => new DownloadFile($"{index}", 10, bytes, _first))], SliceBytes: 3);
}
