using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Compares the planner and audits of real daemons with the simulator. The scenarios check their invariants on both
/// testbeds. Tolerances are expressed in protocol timers, not machine speed: a busy machine may miss a turn and wait
/// for the next. Counts that depend on random draws are printed but not compared.
/// </summary>
[Trait("takes", "long")]
public sealed class PlannerComparisonTests(ITestOutputHelper output)
{
    internal const ulong Seeds = 10;

    private static TimingProfile Timings => TestbedSettings.Policy.Timings;

    /// <summary>
    /// A node is considered offline after several missed probes. An overloaded node waits up to three times as long,
    /// and a severely overloaded one suspects nobody. A claimant may fail, so that its claim expires and another node
    /// takes over; this is allowed twice. Two simultaneous claimants may both fetch, leaving surplus replicas up to the
    /// trim margin. Real nodes fetch from each other over one stream per pair, so at best fetching takes no time.
    /// </summary>
    [WanFact]
    public Task Kill_TwoOfFive() => CompareAsync(PlannerScenarios.Kill, nodes: 5, slices: 6, new()
    {
        ["initial replicas"] = new(0, 6 * ReleaseProcedure.TrimMargin),
        ["surplus replicas"] = new(0, 6 * ReleaseProcedure.TrimMargin),
        ["slices with one holder left"] = FigureTolerance.Any,
        ["ms to detect the failures"] =
            new(Timings.ProbeMs, LocalNodeHealthScore.DegradedScore * Timings.ProbeMisses * Timings.ProbeMs),
        ["ms to reach two replicas"] = new(GetFetchMs(6), 2 * Timings.FewCopies.ClaimTtlMs),
        ["ms to reach the target"] = new(2 * GetFetchMs(6), 2 * Timings.FewCopies.ClaimTtlMs),
    });

    /// <summary>
    /// A withdrawn release is retried after a backoff and another wait; this is allowed four times. Nothing is released
    /// before the entry has settled and the wait is over; only the proofs may arrive sooner.
    /// </summary>
    [WanFact]
    public Task Trim_ByAllNodesConcurrently() => CompareAsync(PlannerScenarios.Trim, nodes: 6, slices: 4, new()
    {
        ["ms to release the first replica"] = new(Timings.ProofValidityMs, GetRetryMs(1)),
        ["ms to release the surplus"] = new(Timings.ProofValidityMs, GetRetryMs(4)),
    });

    /// <summary>
    /// Tolerances as for trimming. The slices to hand over are claimed and fetched as after a node failure.
    /// </summary>
    [WanFact]
    public Task Drain_TwoOfSix() => CompareAsync(PlannerScenarios.Drain, nodes: 6, slices: 6, new()
    {
        ["surplus replicas"] = new(0, 6 * ReleaseProcedure.TrimMargin),
        ["ms to drain 1 of 2 nodes"] = new(GetFetchMs(6), GetRetryMs(2) + Timings.FewCopies.ClaimTtlMs),
        ["ms to drain 2 of 2 nodes"] = new(GetFetchMs(6), GetRetryMs(4) + Timings.FewCopies.ClaimTtlMs),
    });

    /// <summary>
    /// Each replica is audited once per period by one of three nodes. A lost or last-minute audit is repeated in the
    /// next period, and a detected loss is claimed as after a node failure. If two nodes claimed simultaneously, the
    /// liar may not hold every slice. A real node starts its repairs at the first failed audit, up to a period before
    /// the last one would have come.
    /// </summary>
    [WanFact]
    public Task Liar_LosesAllItsData() => CompareAsync(PlannerScenarios.Liar, nodes: 6, slices: 4, new()
    {
        ["surplus replicas"] = new(0, 4 * ReleaseProcedure.TrimMargin),
        ["lost replicas"] = new(3, 0),
        ["failed audits of the liar"] = FigureTolerance.Any,
        ["ms to detect the first loss"] = new(Timings.AuditMs, Timings.AuditMs),
        ["ms to detect every loss"] = new(Timings.AuditMs, 2 * Timings.AuditMs),
        ["ms to reach the target"] =
            new(GetFetchMs(4) + Timings.AuditMs, 2 * Timings.AuditMs + Timings.FewCopies.ClaimTtlMs),
    });

    /// <summary>Time for one node to send the given number of slices sequentially.</summary>
    private static long GetFetchMs(int slices) =>
        slices * TestbedSettings.SliceBytes * 1000 / LinkQuality.Fair.StreamBytesPerSecond;

    private static long GetRetryMs(int times) =>
        times * (2 * Timings.ReleaseBackoffMs + Timings.ReleaseWaitMs + Timings.ProofValidityMs);

    private async Task CompareAsync(
        PlannerScenarios.Scenario scenario, int nodes, int slices, Dictionary<string, FigureTolerance> tolerances)
    {
        List<SortedDictionary<string, long>> simulated = [];
        for (ulong seed = 1; seed <= Seeds; seed++)
            await using (var testbed = new SimulatedTestbed(nodes, seed, slices, LinkQuality.Fair) { StepMs = 50 })
                simulated.Add(await MeasureAsync(scenario, testbed));
        FigureComparison figures;
        await using (var testbed = await RealTestbed.CreateAsync(nodes, slices, LinkQuality.Fair))
            figures = new FigureComparison(simulated, await MeasureAsync(scenario, testbed), tolerances);
        foreach (var line in figures.FormatLines()) output.WriteLine(line);
        Assert.Empty(figures.FindDeviations());
    }

    private static async Task<SortedDictionary<string, long>> MeasureAsync(
        PlannerScenarios.Scenario scenario, IPlannerTestbed testbed)
    {
        SortedDictionary<string, long> figures = new(StringComparer.Ordinal);
        await scenario(testbed, figures);
        return figures;
    }
}
