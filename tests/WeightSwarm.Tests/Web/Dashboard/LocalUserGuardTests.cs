using WeightSwarm.Platform.Linux;
using WeightSwarm.Web.Dashboard;

namespace WeightSwarm.Tests.Web.Dashboard;

public sealed class LocalUserGuardTests
{
    [Theory]
    [InlineData(0, "root", 0, 0, true)]
    [InlineData(997, "", 65534, 65534, true)]
    [InlineData(1000, "first", 998, 100, true)]
    [InlineData(1000, "supplementary", 100, 998, true)]
    [InlineData(1000, "other", 100, 997, false)]
    [InlineData(1000, "", 998, 998, false)]
    public void OnlyRootAndTheDaemonsUserAndGroup_AreAdmitted(
        uint id, string name, uint group, uint otherGroup, bool isAdmitted) => Assert.Equal(
        isAdmitted,
        LocalUserGuard.IsAdmitted(new UnixUser(id, [group, otherGroup]) { Name = name }, ownUser: 997, ownGroup: 998));
}
