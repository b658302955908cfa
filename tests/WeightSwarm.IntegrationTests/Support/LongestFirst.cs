using WeightSwarm.IntegrationTests.Cli;
using WeightSwarm.IntegrationTests.Cli.Golden;
using WeightSwarm.IntegrationTests.Import.Anywhere;
using WeightSwarm.IntegrationTests.Import.Folders;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.Bandwidth;
using WeightSwarm.IntegrationTests.Node.Catalogue;
using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Node.Membership;
using WeightSwarm.IntegrationTests.Node.Networking;
using WeightSwarm.IntegrationTests.Node.Notifications;
using WeightSwarm.IntegrationTests.Node.Origins;
using WeightSwarm.IntegrationTests.Node.Recovery;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Node.Seeding;
using WeightSwarm.IntegrationTests.Node.Storage;
using WeightSwarm.IntegrationTests.SimulatorComparison;
using WeightSwarm.IntegrationTests.Web;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer(
    "WeightSwarm.IntegrationTests.Support.LongestFirst", "WeightSwarm.IntegrationTests")]

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Starts the slowest test classes first, because a class runs serially and would otherwise be left running alone at
/// the end. Classes that mostly wait are interleaved with CPU-heavy ones.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] _slowClasses =
    [
        typeof(ScatteredCommitTests), typeof(LyingHolderTests),
        typeof(IdleNetworkTests), typeof(SliceReleaseTests), typeof(SelfRepairTests), typeof(OriginRequestFaultTests),
        typeof(FriendsBehindNatTests), typeof(TimedHashTests), typeof(ScenarioTests),
        typeof(TrackerlessDownloadTests), typeof(ThirtyYearsTests), typeof(WrongClockTests),
        typeof(FaultyDiskTests), typeof(DeduplicationTests), typeof(HubMisbehaviourTests),
        typeof(DoctorTests), typeof(NotifyTests), typeof(IPv6Tests), typeof(RestartTests),
        typeof(HangingVolumeTests), typeof(BandwidthLimiterTests), typeof(PagesTests),
        typeof(OriginTests), typeof(CurationTests), typeof(UnavailableVolumeTests), typeof(CrashTests),
        typeof(BadLinkTests), typeof(FullVolumeTests), typeof(OriginMonitorTests),
        typeof(InPlaceChangeTests), typeof(GoldenTests),
        typeof(AddExistingModelTests), typeof(CloneTests), typeof(AddFromHubTests), typeof(SliceTests),
    ];

    /// <inheritdoc/>
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(GetRank);

    // A class without a named collection gets its own, called "Test collection for" plus the class name.
    private static int GetRank(ITestCollection collection)
    {
        var rank = Array.FindIndex(
            _slowClasses, type => collection.DisplayName.EndsWith($" {type.FullName}", StringComparison.Ordinal));
        return rank < 0 ? _slowClasses.Length : rank;
    }
}
