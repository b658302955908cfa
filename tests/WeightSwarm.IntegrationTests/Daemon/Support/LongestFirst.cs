using Xunit.Abstractions;

[assembly: TestCollectionOrderer(
    "WeightSwarm.IntegrationTests.Daemon.Support.LongestFirst", "WeightSwarm.IntegrationTests")]

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>
/// Starts the slowest test classes first, because a class runs serially and would otherwise be left running alone at
/// the end. Classes that mostly wait are interleaved with CPU-heavy ones.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] _slowClasses =
    [
        typeof(SliceReleaseTests), typeof(SelfRepairTests), typeof(Origins.OriginRequestFaultTests),
        typeof(FriendsBehindNatTests), typeof(TimedHashTests), typeof(Twins.ScenarioTests),
        typeof(TrackerlessDownloadTests), typeof(Years.ThirtyYearsTests), typeof(Years.WrongClockTests),
        typeof(Faults.FaultyDiskTests), typeof(Donations.DeduplicationTests), typeof(Hubs.HubMisbehaviourTests),
        typeof(DoctorTests), typeof(Notices.NotifyTests), typeof(IPv6Tests), typeof(RestartTests),
        typeof(Donations.HangingVolumeTests), typeof(Torrents.BandwidthLimiterTests), typeof(Web.PagesTests),
        typeof(OriginTests), typeof(CurationTests), typeof(UnavailableVolumeTests), typeof(CrashTests),
        typeof(BadLinkTests), typeof(FullVolumeTests), typeof(Hubs.OriginMonitorTests),
        typeof(InPlaceChangeTests), typeof(Golden.GoldenTests),
        typeof(AddExistingModelTests), typeof(CloneTests), typeof(Hubs.AddFromHubTests), typeof(SliceTests),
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
