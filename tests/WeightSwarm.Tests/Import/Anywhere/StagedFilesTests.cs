using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.Tests.Import.Anywhere;

public sealed class StagedFilesTests : IDisposable
{
    private const int MiB = TorrentCopy.MiB;

    private readonly TempFolder _folder = new();
    private readonly TorrentCopy _honest = new();

    private string Staging => _folder.Make("staging");

    public void Dispose() => _folder.Delete();

    [Fact]
    public void PartialFile_IsHashedOnce_ForAnyNameAndPieceLength()
    {
        _honest.Stage(Staging, 3 * MiB);

        Assert.Equal((6, 6), new TorrentCopy("second", MiB / 2).Resume(Staging));
        Assert.Equal((3, 0), _honest.Resume(Staging));
        Assert.Equal((1, 0), new TorrentCopy("third", 2 * MiB).Resume(Staging));
        Assert.InRange(StagedFiles.GetAllocatedBytes(Staging), 3L * MiB, 4L * MiB);
    }

    [Fact]
    public void FalseVersions_AreBounded_AndLeaveTheHonestOne()
    {
        _honest.Stage(Staging, 3 * MiB);

        for (var seed = 2; seed < 7; seed++) new TorrentCopy(seed: seed).Stage(Staging, MiB);

        Assert.Equal(3, _honest.Resume(Staging).Found);
        Assert.Equal(
            StagedFiles.MaxInactiveVersions, Directory.GetFiles(Staging, "data", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public void Discard_DeletesEveryVersion()
    {
        _honest.Stage(Staging, MiB);
        new TorrentCopy(seed: 2).Stage(Staging, MiB);

        StagedFiles.Discard(Staging, [TorrentCopy.Weights]);

        Assert.Equal(0, StagedFiles.GetAllocatedBytes(Staging));
    }

    [Fact]
    public void DiscardOtherVersions_KeepsTheRequestedOne()
    {
        new TorrentCopy(seed: 2).Stage(Staging, 3 * MiB);
        _honest.Stage(Staging, MiB);

        Assert.True(StagedFiles.DiscardOtherVersions(Staging, _honest.Files));
        Assert.False(StagedFiles.DiscardOtherVersions(Staging, _honest.Files));
        Assert.Equal(1, _honest.Resume(Staging).Found);
    }

    [Fact]
    public void AdoptedFile_KeepsItsIntactPieces()
    {
        var earlier = _folder.Make("earlier");
        _honest.Source.WriteTo(earlier);
        _honest.Source.Corrupt(earlier, piece: 1);

        StagedFiles.Adopt(Staging, _honest.Files[0], _honest.Source.GetPath(earlier, TorrentCopy.Weights));

        Assert.Equal(3, new TorrentCopy("second").Resume(Staging).Found);
    }

    [Fact]
    public void Priorities_StartWithTheSmallFile_AndReachFurtherAtAHigherRate()
    {
        var order = new SmallFirstPriorities(_honest.Info, StagedFiles.Activate(Staging, _honest.Info, _honest.Files));

        Assert.Equal("7 1 1 1 7", string.Join(' ', order.Compute(new bool[5], 0)));
        Assert.Equal("1 7 7 1 1", string.Join(' ', order.Compute([true, false, false, false, true], 0)));
        Assert.Equal("7 7 7 7 7", string.Join(' ', order.Compute(new bool[5], MiB)));
    }

    [Fact]
    public void Priorities_OmitAFailedPiece_UntilNoOtherIsMissing()
    {
        var order = new SmallFirstPriorities(_honest.Info, StagedFiles.Activate(Staging, _honest.Info, _honest.Files));

        order.Postpone([4], new bool[5]);
        Assert.Equal("7 7 1 1 0", string.Join(' ', order.Compute(new bool[5], 0)));
        order.Postpone([4], [true, true, true, true, false]);
        Assert.Empty(order.Postponed);
    }
}
