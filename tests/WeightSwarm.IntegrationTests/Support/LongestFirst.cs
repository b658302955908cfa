using WeightSwarm.IntegrationTests.Cli.Golden;
using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Control.Names;
using WeightSwarm.IntegrationTests.Export.Gateway;
using WeightSwarm.IntegrationTests.Import.Anywhere;
using WeightSwarm.IntegrationTests.Import.Folders;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Node.Bandwidth;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Node.FileSystems;
using WeightSwarm.IntegrationTests.Node.Membership;
using WeightSwarm.IntegrationTests.Node.Networking;
using WeightSwarm.IntegrationTests.Node.Origins;
using WeightSwarm.IntegrationTests.Node.Recovery;
using WeightSwarm.IntegrationTests.Node.Replication;
using WeightSwarm.IntegrationTests.Node.Storage;
using WeightSwarm.IntegrationTests.SimulatorComparison;
using WeightSwarm.IntegrationTests.Web;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer<WeightSwarm.IntegrationTests.Support.LongestFirst>]

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Starts the slowest test classes first, because a class runs serially and would otherwise be left running alone at
/// the end. The durations are in out/test-results/Integration.trx.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] _slowClasses =
    [
        typeof(DeduplicationTests), typeof(SliceReleaseTests), typeof(ScatteredCommitTests), typeof(RelayTests),
        typeof(GoldenTests), typeof(FollowRemedyTests), typeof(CommandNameTests), typeof(OriginTests),
        typeof(NodeBackupTests), typeof(IdleNetworkTests), typeof(DhtLimitTests), typeof(LastCopyTests),
        typeof(LyingHolderTests), typeof(DiskReplacementTests), typeof(GatewayTests), typeof(SourceChoiceTests),
        typeof(VpnBindingTests), typeof(OriginRequestFaultTests), typeof(AdoptedProofTests), typeof(PagesTests),
        typeof(AddTorrentTests), typeof(HeadlessNodeTests), typeof(FollowRuleTests), typeof(VanishedModelTests),
        typeof(FollowOutcomeTests), typeof(FaultyDiskTests), typeof(CommitRemedyTests), typeof(BandwidthLimiterTests),
        typeof(StrangerTests), typeof(MirrorTests), typeof(CrashTests), typeof(ScenarioTests),
        typeof(FollowSpaceTests), typeof(ControlPanelTests), typeof(HubMisbehaviourTests),
        typeof(FriendsBehindNatTests), typeof(VisitorTests), typeof(OrdinaryCacheTests), typeof(KnownProofTests),
    ];

    /// <inheritdoc/>
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection => [.. testCollections.OrderBy(collection => GetRank(collection))];

    // A class without a named collection gets its own, called "Test collection for" plus the class name and an ID.
    private static int GetRank(ITestCollection collection)
    {
        var words = collection.TestCollectionDisplayName.Split(' ');
        var rank = Array.FindIndex(_slowClasses, type => words.Contains(type.FullName));
        return rank < 0 ? _slowClasses.Length : rank;
    }
}
