using WeightSwarm.Platform.Disks;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Platform.Disks;

public sealed class DiskTests
{
    private readonly string _folder = $"/{Guid.NewGuid():N}";

    [Fact]
    public async Task BlockedOperation_RejectsOthersOnItsFolder_UntilItEnds()
    {
        var disk = new TaskCompletionSource();
        await Assert.ThrowsAsync<VolumeNotRespondingException>(
            () => Disk.Of(_folder).RunAsync(() => disk.Task.Wait(), seconds: 1));

        var started = 0;
        for (var i = 0; i < 100; i++) Assert.Equal(-1, Disk.Of(_folder).RunOr(-1, () => ++started));
        Assert.Equal(0, started);
        Assert.Equal(1, Disk.Of(_folder + "/other").Run(() => ++started));

        disk.SetResult();
        await Eventually.True(() => !Disk.Of(_folder).IsHung, TimeSpan.FromMinutes(1), () => "still hung");
        Assert.Equal(2, Disk.Of(_folder).Run(() => ++started));
    }

    [Fact]
    public async Task Wait_WithoutLimit_EndsWhenAnotherCallerFindsTheFolderHung()
    {
        var disk = new TaskCompletionSource();
        var waiting = Disk.Of(_folder).WaitAsync(disk.Task);
        Disk.Of(_folder).ReportHang(disk.Task);
        Assert.False(await waiting);
        disk.SetResult();
    }

    [Fact]
    public void FailedOperation_Throws_AndIsNoHang()
    {
        Assert.Throws<DirectoryNotFoundException>(
            () => Disk.Of(_folder).Run(() => Directory.GetFiles(_folder)));
        Assert.False(Disk.Of(_folder).IsHung);
    }
}
