using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

/// <summary>
/// Nodes that would take over a slow fetch challenge its claimant for proof of progress. A claimant that proves
/// progress keeps its claim; an unreachable one times out like a silent one.
/// </summary>
public sealed class ProvenFetchProgressTests
{
    private const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, MiB = 1 << 20;

    private static SimWorld CreateWorld(ulong seed, int copies, long bytesPerSecond, long sliceBytes) =>
        new(seed, 8, new ReplicationPolicy(copies, TimingProfile.Real, FailureDomainRule.Node, sliceBytes), null)
        {
            FetchStepMs = 10 * Second,
            FetchTimeoutMs = 5 * Minute,
            DownBytesPerSecond = bytesPerSecond,
            UpBytesPerSecond = 100 * bytesPerSecond,
        };

    /// <summary>
    /// Starts a network in which the given number of nodes hold a one-slice model that needs one more copy.
    /// </summary>
    private static CatalogueEntry StartNetwork(SimWorld world, int holders, long sliceBytes)
    {
        foreach (var node in world.Nodes) node.Disk.QuotaBytes = 1L << 40;
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < world.Nodes.Length; node++) world.Start(node, 0);
        world.RunFor(10 * Minute);
        var entry = world.AddModel(0, 1, 1, sliceBytes);
        for (var node = 1; node < holders; node++) world.HoldInPlace(node, entry);
        return entry;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void LastCopy_SlowFetch_IsNotDuplicated(int seed)
    {
        // The fetch takes 40 minutes: eight times the claim timeout for a last copy.
        using var world = CreateWorld((ulong)seed, copies: 2, 56_000, 128 * MiB);
        var entry = StartNetwork(world, holders: 1, 128 * MiB);
        world.RunUntil("a second copy", Hour, 10 * Second,
            () => world.Oracle.GetHolders(entry.ModelId, 0).Count == 2, world.DescribeCopies);
        Assert.Equal(1, world.Metrics.FetchesStarted);
        Assert.Equal([StorageChallengeOutcome.Proven], world.Progress.Outcomes.Keys);
        // Three challengers, each sending at most four challenges per timeout, usually two.
        Assert.InRange(world.Progress.Outcomes[StorageChallengeOutcome.Proven], 20, 3 * 4 * 8);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("takes", "medium")]
    public void Fetch_AtTwentyKilobytesPerSecond_IsNotDuplicated(int seed)
    {
        // One percent takes nine minutes, and one piece takes one minute.
        using var world = CreateWorld((ulong)seed, copies: 3, 20_000, 1024 * MiB);
        StartNetwork(world, holders: 2, 1024 * MiB);
        world.RunFor(5 * Hour + Hour / 2);
        Assert.Equal(1, world.Metrics.FetchesStarted);
        Assert.Equal([StorageChallengeOutcome.Proven], world.Progress.Outcomes.Keys);
        Assert.InRange(world.Progress.Outcomes[StorageChallengeOutcome.Proven], 30, 3 * 4 * 11);
    }

    [Fact]
    public void LastCopy_ClaimantUnreachable_IsFetchedByAnotherAfterTimeout_WithoutPenalty()
    {
        using var world = CreateWorld(1, copies: 2, 56_000, 128 * MiB);
        world.Progress.LostPerMille = 1000;
        StartNetwork(world, holders: 1, 128 * MiB);
        world.RunFor(5 * Minute);
        Assert.Equal(1, world.Metrics.FetchesStarted);
        world.RunFor(3 * Minute);
        Assert.Equal(2, world.Metrics.FetchesStarted);
        world.RunFor(2 * Hour);
        Assert.Equal([StorageChallengeOutcome.Offline], world.Progress.Outcomes.Keys);
        Assert.All(world.Nodes, node => Assert.DoesNotContain(node.Core.View!.Nodes.Values, n => n.BreaksClaims));
    }
}
