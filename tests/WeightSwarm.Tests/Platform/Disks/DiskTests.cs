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

    [Fact]
    public async Task SingleOperation_OnADiskThatHangs_Fails_InsteadOfReportingAMissingFile()
    {
        var (disk, blocked, responds) = (Disk.Of(_folder), new TaskCompletionSource(), new TaskCompletionSource());
        disk.BeforeAccess = _ =>
        {
            blocked.TrySetResult();
            responds.Task.Wait();
        };
        var unguarded = Task.Run(() => DiskFiles.FileExists(_folder + "/models/a"));
        await blocked.Task;

        await Assert.ThrowsAsync<VolumeNotRespondingException>(
            () => disk.RunAsync(() => DiskFiles.ReadMetadata(_folder), seconds: 1));

        await Assert.ThrowsAsync<VolumeNotRespondingException>(() => unguarded);
        Assert.False(DiskFiles.FileExists(_folder + "-neighbour/a"));
        responds.SetResult();
    }

    [Fact]
    public void StateFolder_IsUsable_InsideAHungFolder_ButItsDonationIsGuarded()
    {
        var (state, responds) = (_folder + "/state", new TaskCompletionSource());
        Disk.ExemptStateFolder(state, state + "/donation");
        foreach (var folder in new[] { _folder, state + "/adopted/a", state + "/donation" })
            Disk.Of(folder).ReportHang(responds.Task);

        Assert.Null(DiskFiles.ReadLink(state + "/adopted/a/file"));
        Assert.Throws<VolumeNotRespondingException>(() => DiskFiles.FolderExists(state + "/donation/models"));
        responds.SetResult();
    }

    [Fact]
    public void File_CannotBeOpened_WithoutATimeoutForItsUse()
    {
        var disk = Disk.Of(_folder);

        Assert.Throws<InvalidOperationException>(() => DiskFiles.Open(_folder + "/a"));
        Assert.Throws<DirectoryNotFoundException>(() => disk.Run(() => DiskFiles.Open(_folder + "/a")));
    }
}
