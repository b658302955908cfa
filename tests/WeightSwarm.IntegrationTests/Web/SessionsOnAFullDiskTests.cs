using WeightSwarm.Core.Common.Values;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Web.Http;

namespace WeightSwarm.IntegrationTests.Web;

public sealed class SessionsOnAFullDiskTests
{
    [NamespaceFact]
    public void EndedSession_DoesNotReturnAfterARestart()
    {
        using var volume = new TmpfsVolume(1_000_000);
        using var state = StateFolder.Acquire(volume.At("state"));
        var now = new Instant(1000, 1000);
        DashboardSession ended = new("ended", "password", now, ""), other = ended with { Id = "other" };
        DashboardSessionFile.Write(state, [ended, other]);
        Assert.Contains(ended, DashboardSessionFile.Read(state, now));
        volume.Fill();

        DashboardSessionFile.Write(state, [other]);

        Assert.DoesNotContain(ended, DashboardSessionFile.Read(state, now));
    }
}
