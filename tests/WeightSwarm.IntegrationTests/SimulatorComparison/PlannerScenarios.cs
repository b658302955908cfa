using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Planner and audit scenarios. Figures are counts, or times in ms. Invariants are checked on every sample.
/// </summary>
internal static class PlannerScenarios
{
    private const int Copies = TestbedSettings.Copies;

    public delegate Task Scenario(IPlannerTestbed testbed, SortedDictionary<string, long> figures);

    /// <summary>
    /// Kills two of five nodes simultaneously: the one that added the model, and the one whose loss leaves the most
    /// slices with a single holder. Nothing is lost, and all replicas are restored.
    /// </summary>
    public static async Task Kill(IPlannerTestbed testbed, SortedDictionary<string, long> figures)
    {
        var sampler = await SetUpAsync(testbed, Copies);
        var before = await sampler.SampleAsync();
        figures["initial replicas"] = before.TotalCopies;
        var victims = Enumerable.Range(1, testbed.Nodes - 1).Select(n => new[] { 0, n })
            .MaxBy(dead => before.Holders.Count(h => h.Except(dead).Count == 1))!;
        var left = before.Holders.Select(h => h.Except(victims).Count).ToList();
        figures["slices with one holder left"] = left.Count(holders => holders == 1);
        sampler.SetInvariant(
            copies => FindFalseReport(copies)
            ?? (copies.MinCopies == 0 ? "a slice that still had a holder was lost" : null));
        var from = testbed.NowMs;
        await testbed.KillAsync(victims);
        Assert.Equal(left, (await sampler.SampleAsync()).Holders.Select(h => h.Count));
        var living = Enumerable.Range(0, testbed.Nodes).Except(victims).ToList();
        await sampler.UntilAsync(
            "the killed nodes to be seen as offline",
            () => AllAsync(testbed, living, s => s.Online.IsSubsetOf(living)));
        figures["ms to detect the failures"] = testbed.NowMs - from;
        await sampler.UntilAsync("two copies again", copies => copies.MinCopies >= 2);
        figures["ms to reach two replicas"] = testbed.NowMs - from;
        await sampler.UntilAsync("all copies again", copies => copies.MinCopies >= Copies);
        figures["ms to reach the target"] = testbed.NowMs - from;
        await WaitForIdleAsync(testbed, sampler, living);
        figures["surplus replicas"] = CountSurplus(sampler.Last, Copies);
    }

    /// <summary>
    /// Six nodes hold everything, then the target drops to two replicas. All five donors may trim concurrently, but the
    /// count never falls below four (the target plus a margin of two).
    /// </summary>
    public static async Task Trim(IPlannerTestbed testbed, SortedDictionary<string, long> figures)
    {
        const int wanted = 2, floor = wanted + ReleaseProcedure.TrimMargin;
        var sampler = await SetUpAsync(testbed, testbed.Nodes);
        var before = (await sampler.SampleAsync()).TotalCopies;
        sampler.SetInvariant(
            copies => FindFalseReport(copies) ?? (copies.MinCopies < floor ? $"fewer than {floor} copies" : null));
        await testbed.SetTargetCopiesAsync(wanted);
        var from = testbed.NowMs;
        await sampler.UntilAsync("the first replica to be released", copies => copies.TotalCopies < before);
        figures["ms to release the first replica"] = testbed.NowMs - from;
        await sampler.UntilAsync("the surplus to be released", copies => copies.MaxCopies <= floor);
        figures["ms to release the surplus"] = testbed.NowMs - from;
        // Wait long enough for nodes that lost the race to back off and retry, and for released slices to reach the
        // trash.
        var timings = TestbedSettings.Policy.Timings;
        await sampler.SampleForAsync(2 * timings.ReleaseBackoffMs + timings.ReleaseWaitMs);
        var trash = await testbed.CountTrashAsync();
        figures["slices released"] = trash.Slices;
        figures["slices released without proofs"] = trash.Unproven;
        figures["minimum replicas"] = sampler.MinCopies;
        figures["final replicas"] = sampler.Last.TotalCopies;
    }

    /// <summary>
    /// Drains two nodes concurrently that share slices with each other and with the node that added the model. Both end
    /// up empty, and the replica count never falls below the target.
    /// </summary>
    public static async Task Drain(IPlannerTestbed testbed, SortedDictionary<string, long> figures)
    {
        var sampler = await SetUpAsync(testbed, Copies);
        var leaving = (await sampler.SampleAsync()).Holders[0].Remove(0).Take(2).ToList();
        var held = leaving.Sum(node => sampler.Last.GetSlices(node).Count);
        sampler.SetInvariant(
            copies => FindFalseReport(copies) ?? (copies.MinCopies < Copies ? $"fewer than {Copies} copies" : null));
        await Task.WhenAll(leaving.Select(testbed.DrainAsync));
        var from = testbed.NowMs;
        foreach (var done in new[] { 1, 2 })
        {
            await sampler.UntilAsync(
                $"{done} of the draining nodes to be empty",
                copies => leaving.Count(node => copies.GetSlices(node).Count == 0) >= done);
            figures[$"ms to drain {done} of 2 nodes"] = testbed.NowMs - from;
        }
        await sampler.UntilAsync(
            "their slices to be in the trash", async () => (await testbed.CountTrashAsync()).Slices >= held);
        var trash = await testbed.CountTrashAsync();
        figures["slices fetched during the drain"] = trash.Slices - held;
        figures["slices released without proofs"] = trash.Unproven;
        await WaitForIdleAsync(testbed, sampler, [.. Enumerable.Range(0, testbed.Nodes).Except(leaving)]);
        figures["minimum replicas"] = sampler.MinCopies;
        figures["surplus replicas"] = CountSurplus(sampler.Last, Copies);
    }

    /// <summary>
    /// The fullest node silently loses all its data. Each lost replica is detected and recreated, and no other node is
    /// suspected. A simulated node keeps lying until it is audited for each; a real one rereads its disk after the
    /// first failed audit, and withdraws the rest itself.
    /// </summary>
    public static async Task Liar(IPlannerTestbed testbed, SortedDictionary<string, long> figures)
    {
        var sampler = await SetUpAsync(testbed, Copies);
        var liar = OrderByFullest(await sampler.SampleAsync(), testbed).First();
        var lies = sampler.Last.GetSlices(liar).Select(slice => (liar, slice)).ToHashSet();
        sampler.SetInvariant(
            copies => copies.FalseReports.IsSubsetOf(lies)
                ? null : "an honest node reports a replica that it does not have");
        figures["lost replicas"] = lies.Count;
        var others = Enumerable.Range(0, testbed.Nodes).Where(n => n != liar).ToList();
        await testbed.LoseDataSilentlyAsync(liar);
        var from = testbed.NowMs;
        Assert.True((await sampler.SampleAsync()).GetSlices(liar).Count < lies.Count,
            $"the liar has lost nothing: {sampler.Last}");
        await sampler.UntilAsync("a false replica to be detected", async () => (await FindDetectedAsync()).Count > 0);
        figures["ms to detect the first loss"] = testbed.NowMs - from;
        await sampler.UntilAsync(
            "every false replica to be detected", async () => lies.IsSubsetOf(await FindDetectedAsync()));
        figures["ms to detect every loss"] = testbed.NowMs - from;
        await sampler.UntilAsync("the lost replicas to be recreated", copies => copies.MinCopies >= Copies);
        figures["ms to reach the target"] = testbed.NowMs - from;
        await WaitForIdleAsync(testbed, sampler, others);
        var distrusted = await GetDistrustedAsync(testbed, others);
        figures["intact replicas distrusted"] = distrusted.Sum(d => d.Distrusted.Count(c => c.Holder != liar));
        figures["failed audits of the liar"] = distrusted.Sum(d => d.Distrusted.Count(c => c.Holder == liar));
        figures["surplus replicas"] = CountSurplus(sampler.Last, Copies);

        // A lost replica counts as detected once another node distrusts it or its holder stops reporting it.
        async Task<HashSet<(int Holder, int Slice)>> FindDetectedAsync() =>
        [
            .. lies.Where(lie => !sampler.Last.FalseReports.Contains(lie)),
            .. (await GetDistrustedAsync(testbed, others)).SelectMany(d => d.Distrusted),
        ];
    }

    private static string? FindFalseReport(ReplicaSnapshot copies) =>
        copies.FalseReports.IsEmpty ? null : "a node reports a replica that it does not have";

    private static int CountSurplus(ReplicaSnapshot copies, int wanted) =>
        copies.Holders.Sum(h => Math.Max(0, h.Count - wanted));

    /// <summary>
    /// Joins all nodes, adds the model on node 0, and waits until it is fully replicated, nothing is being fetched and
    /// the initial audits of new replicas are over.
    /// </summary>
    private static async Task<ReplicaSampler> SetUpAsync(IPlannerTestbed testbed, int copies)
    {
        var sampler = new ReplicaSampler(testbed);
        var all = Enumerable.Range(0, testbed.Nodes).ToList();
        foreach (var node in all) await testbed.JoinAsync(node);
        await testbed.UntilAsync(
            "all nodes to see each other", () => AllAsync(testbed, all, s => s.Online.Count == all.Count - 1));
        await testbed.AddAsync(0, copies == Copies ? 0 : copies);
        await sampler.UntilAsync("all copies", seen => seen.MinCopies >= copies);
        await WaitForIdleAsync(testbed, sampler, all);
        await sampler.SampleForAsync(TestbedSettings.Policy.Timings.AuditMs / 2);
        return sampler;
    }

    private static Task WaitForIdleAsync(
        IPlannerTestbed testbed, ReplicaSampler sampler, IReadOnlyCollection<int> nodes) => sampler.UntilAsync(
        "all fetches to finish", () => AllAsync(testbed, nodes, s => s.Fetching == 0));

    /// <summary>Returns all nodes except node 0, those holding the most slices first.</summary>
    private static IEnumerable<int> OrderByFullest(ReplicaSnapshot copies, IPlannerTestbed testbed) =>
        Enumerable.Range(1, testbed.Nodes - 1).OrderByDescending(node => copies.GetSlices(node).Count);

    private static async Task<(int Node, IReadOnlySet<(int Holder, int Slice)> Distrusted)[]> GetDistrustedAsync(
        IPlannerTestbed testbed, IEnumerable<int> nodes) =>
        await Task.WhenAll(nodes.Select(async node => (node, await testbed.GetDistrustedAsync(node))));

    private static async Task<bool> AllAsync(
        IPlannerTestbed testbed, IEnumerable<int> nodes, Func<ObservedNodeState, bool> predicate) =>
        (await Task.WhenAll(nodes.Select(testbed.GetViewAsync))).All(predicate);
}
