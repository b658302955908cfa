using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;

namespace WeightSwarm.Tests.Import.Downloads;

public class DownloadJobProgressTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly DownloadJobProgress _progress;

    public DownloadJobProgressTests()
    {
        _progress = new DownloadJobProgress(_time);
        _progress.Set(AddPhase.Downloading, 0, 9000);
        _progress.Add(5000, isFetched: false);
        _time.Advance(TimeSpan.FromSeconds(10));
        _progress.Add(1000, isFetched: true);
    }

    [Fact]
    public void Rate_LeavesOutWhatAnEarlierAttemptDownloaded() => Assert.Equal(100, _progress.BytesPerSecond);

    [Fact]
    public void StalledJob_HasNoRate()
    {
        _time.Advance(TimeSpan.FromSeconds(31));
        _progress.Set(AddPhase.Downloading, 6000, 9000);
        Assert.Equal(0, _progress.BytesPerSecond);
    }

    [Fact]
    public void WaitingJob_HasNoRate()
    {
        _progress.Wait(JobWaitKind.Pause, "paused");
        Assert.Equal(0, _progress.BytesPerSecond);
    }

    [Fact]
    public void Wait_IsReplacedByTheNext_AndEndsWhenDataArrives()
    {
        _progress.Wait(JobWaitKind.Disk, "offline");
        _progress.Wait(JobWaitKind.Hub, "rate limit");
        _progress.Resume(only: JobWaitKind.Disk);
        _progress.Add(1, isFetched: false);
        Assert.Equal(new JobWait(JobWaitKind.Hub, "rate limit"), _progress.Current.Wait);

        _progress.Add(1, isFetched: true);
        Assert.Null(_progress.Current.Wait);
    }

    [Fact]
    public void WaitForTheOwner_OutlastsAPause()
    {
        _progress.Wait(JobWaitKind.Token, "set HF_TOKEN");
        _progress.Wait(JobWaitKind.Pause, "paused");
        Assert.Equal((true, "paused"), (_progress.NeedsOwner, _progress.Current.WaitReason));

        _progress.Resume(only: JobWaitKind.Token);
        Assert.False(_progress.NeedsOwner);
    }

    [Theory]
    [InlineData(AddPhase.Downloading, 50)]
    [InlineData(AddPhase.Hashing, 7000)]
    public void Rate_StartsOver_AfterASetbackOrANewPhase(AddPhase phase, long bytes)
    {
        _progress.Set(phase, bytes, 9000);
        Assert.Equal(0, _progress.BytesPerSecond);
    }
}
