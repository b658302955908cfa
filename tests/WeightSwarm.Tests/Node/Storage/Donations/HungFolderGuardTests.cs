using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Donations;

public sealed class HungFolderGuardTests
{
    private readonly string _folder = $"/{Guid.NewGuid():N}";

    [Fact]
    public async Task BlockedOperation_RejectsOthersOnItsFolder_UntilItEnds()
    {
        var disk = new TaskCompletionSource();
        await Assert.ThrowsAsync<VolumeNotRespondingException>(
            () => HungFolderGuard.RunAsync(_folder, () => disk.Task.Wait(), seconds: 1));

        var started = 0;
        for (var i = 0; i < 100; i++) Assert.Equal(-1, HungFolderGuard.RunOr(-1, _folder, () => ++started));
        Assert.Equal(0, started);
        Assert.Equal(1, HungFolderGuard.Run(_folder + "/other", () => ++started));

        disk.SetResult();
        await Eventually.True(() => !HungFolderGuard.IsHung(_folder), TimeSpan.FromMinutes(1), () => "still hung");
        Assert.Equal(2, HungFolderGuard.Run(_folder, () => ++started));
    }

    [Fact]
    public async Task Wait_WithoutLimit_EndsWhenAnotherCallerFindsTheFolderHung()
    {
        var disk = new TaskCompletionSource();
        var waiting = HungFolderGuard.WaitAsync(_folder, disk.Task);
        HungFolderGuard.Report(disk.Task, folder => folder == _folder);
        Assert.False(await waiting);
        disk.SetResult();
    }

    [Fact]
    public void FailedOperation_Throws_AndIsNoHang()
    {
        Assert.Throws<DirectoryNotFoundException>(
            () => HungFolderGuard.Run(_folder, () => Directory.GetFiles(_folder)));
        Assert.False(HungFolderGuard.IsHung(_folder));
    }
}
