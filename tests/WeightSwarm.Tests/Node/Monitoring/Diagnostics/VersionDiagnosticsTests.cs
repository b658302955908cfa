using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class VersionDiagnosticsTests
{
    [Theory]
    [InlineData("0.2.0", "0.2.0 0.1.0 0.2.0", false)]
    [InlineData("0.2.0", "0.10.0 0.1.0 0.2.0", true)]
    [InlineData("0.2.0", "99.0.0 0.2.0 0.2.0 0.2.0", false)] // a single node may be lying
    [InlineData("0.2.0", "0.3.0 0.3.0 0.2.0 0.2.0", true)]
    [InlineData("0.2.0", "newest  1", false)]
    [InlineData("0.2.0", "", false)]
    public void OldVersion_IsReported_IfOverAQuarterOfPeersAreNewer(string own, string others, bool isOld) =>
        Assert.Equal(isOld, VersionDiagnostics.CheckOldVersion(own, others.Split(' ')) is not null);
}
