using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Tests.Web.Dashboard.Adding;

public class DownloadJobsSectionTests
{
    [Fact]
    public void RunningJob_ShowsItsRateAndTimeLeft()
    {
        var job = new JobInfo { State = "running", Phase = "downloading", BytesPerSecond = 1_000_000 };
        (job.BytesDone, job.BytesTotal) = (110_000_000, 1_000_000_000);

        Assert.Contains(
            "Downloading: 110.0 MB of 1.0 GB at 1 MB/s, about 15 minutes left",
            DownloadJobsSection.RenderAll([job], DashboardActionControls.Owner).ToString(), StringComparison.Ordinal);
    }
}
