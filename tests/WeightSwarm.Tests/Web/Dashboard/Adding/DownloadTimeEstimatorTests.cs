using Microsoft.Extensions.Time.Testing;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard.Adding;

public class DownloadTimeEstimatorTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly DownloadTimeEstimator _estimator;

    public DownloadTimeEstimatorTests() => _estimator = new DownloadTimeEstimator(_time);

    [Fact]
    public void TimeLeft_IsShown_FromTheSecondView()
    {
        Assert.Null(Observe(megabytes: 100).LeftMs);
        var page = DownloadJobsSection.RenderAll([Observe(megabytes: 110)], DashboardActionControls.Owner).ToString();
        Assert.Contains(
            "Downloading: 110.0 MB of 1.0 GB at 1.0 MB/s, about 15 min left", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Rate_ForgetsOldProgress_SoAStalledJobHasNoEstimate()
    {
        Observe(megabytes: 0);
        for (var view = 0; view < 3; view++) Assert.NotNull(Observe(megabytes: 500).LeftMs);
        Assert.Null(Observe(megabytes: 500).LeftMs);
    }

    [Theory]
    [InlineData(50, "downloading", "running")]
    [InlineData(200, "hashing", "running")]
    [InlineData(200, "downloading", "waiting")]
    public void Rate_StartsOver_AfterASetbackANewPhaseOrAWait(uint megabytes, string phase, string state)
    {
        Observe(megabytes: 100);
        Assert.Null(Observe(megabytes, phase, state).LeftMs);
    }

    /// <summary>Views a job ten seconds after the previous view.</summary>
    private JobWithTransferRate Observe(uint megabytes, string phase = "downloading", string state = "running")
    {
        _time.Advance(TimeSpan.FromSeconds(10));
        var job = new JobInfo { State = state, Phase = phase, BytesDone = megabytes * 1_000_000 };
        job.BytesTotal = 1_000_000_000;
        return _estimator.Estimate([job]).Single();
    }
}
