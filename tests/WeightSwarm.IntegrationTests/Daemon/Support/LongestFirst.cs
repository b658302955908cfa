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
    private static readonly Type[] _long =
    [
        typeof(ReleaseTests), typeof(HealTests), typeof(Origins.OriginFaultTests), typeof(LinkAloneTests),
        typeof(Years.ThirtyYearsTests), typeof(Years.WrongClockTests),
        typeof(Faults.FaultyDiskTests), typeof(Donations.IdenticalFilesTests), typeof(Hubs.HubMisbehaviourTests),
        typeof(DoctorTests), typeof(Notices.NotifyTests), typeof(IPv6Tests), typeof(RestartTests),
        typeof(Donations.HangingVolumeTests), typeof(Torrents.BandwidthLimiterTests), typeof(Web.PagesTests),
        typeof(OriginTests), typeof(CurationTests), typeof(AwayTests), typeof(CrashTests), typeof(BadLinkTests),
        typeof(FullVolumeTests), typeof(Hubs.OriginMonitorTests), typeof(InPlaceChangeTests),
        typeof(JoinTests), typeof(CloneTests), typeof(Hubs.AddFromHubTests), typeof(SliceTests),
    ];

    /// <inheritdoc/>
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(PlaceOf);

    // A class without a named collection gets its own, called "Test collection for" plus the class name.
    private static int PlaceOf(ITestCollection collection)
    {
        var place = Array.FindIndex(
            _long, type => collection.DisplayName.EndsWith($" {type.FullName}", StringComparison.Ordinal));
        return place < 0 ? _long.Length : place;
    }
}
