using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>
/// Planner and audit scenarios. Figures are counts, or times in ms. Invariants are checked on every sample.
/// </summary>
internal static class PlannerPlays
{
    private const int Copies = TwinSetting.Copies;

    public delegate Task Play(IPlannerStage stage, SortedDictionary<string, long> figures);

    /// <summary>
    /// Kills two of five nodes simultaneously: the one that added the model, and the one whose loss leaves the most
    /// slices with a single holder. Nothing is lost, and all replicas are restored.
    /// </summary>
    public static async Task Kill(IPlannerStage stage, SortedDictionary<string, long> figures)
    {
        var log = await GatherAsync(stage, Copies);
        var before = await log.NowAsync();
        figures["copies before"] = before.All;
        var victims = Enumerable.Range(1, stage.Nodes - 1).Select(n => new[] { 0, n })
            .MaxBy(dead => before.Holders.Count(h => h.Except(dead).Count == 1))!;
        var left = before.Holders.Select(h => h.Except(victims).Count).ToList();
        figures["slices with one holder left"] = left.Count(holders => holders == 1);
        log.Begin(
            copies => WhyFalse(copies) ?? (copies.Fewest == 0 ? "a slice that still had a holder was lost" : null));
        var from = stage.NowMs;
        await stage.KillAsync(victims);
        Assert.Equal(left, (await log.NowAsync()).Holders.Select(h => h.Count));
        var living = Enumerable.Range(0, stage.Nodes).Except(victims).ToList();
        await log.UntilAsync(
            "the killed nodes to be seen as offline", () => AllAsync(stage, living, s => s.Online.IsSubsetOf(living)));
        figures["ms until all miss the dead"] = stage.NowMs - from;
        await log.UntilAsync("two copies again", copies => copies.Fewest >= 2);
        figures["ms until no slice hangs by one copy"] = stage.NowMs - from;
        await log.UntilAsync("all copies again", copies => copies.Fewest >= Copies);
        figures["ms until all copies are there again"] = stage.NowMs - from;
        await CalmAsync(stage, log, living);
        figures["copies to spare"] = ToSpare(log.Last, Copies);
    }

    /// <summary>
    /// Six nodes hold everything, then the target drops to two replicas. All five donors may trim concurrently, but the
    /// count never falls below four (the target plus a margin of two).
    /// </summary>
    public static async Task Trim(IPlannerStage stage, SortedDictionary<string, long> figures)
    {
        const int wanted = 2, floor = wanted + ReleaseRule.TrimMargin;
        var log = await GatherAsync(stage, stage.Nodes);
        var before = (await log.NowAsync()).All;
        log.Begin(copies => WhyFalse(copies) ?? (copies.Fewest < floor ? $"fewer than {floor} copies" : null));
        await stage.WantAsync(wanted);
        var from = stage.NowMs;
        await log.UntilAsync("the first replica to be released", copies => copies.All < before);
        figures["ms until the first copy goes"] = stage.NowMs - from;
        await log.UntilAsync("the surplus to be released", copies => copies.Most <= floor);
        figures["ms until the surplus is gone"] = stage.NowMs - from;
        // Wait long enough for nodes that lost the race to back off and retry, and for released slices to reach the
        // trash.
        var timings = TwinSetting.Policy.Timings;
        await log.ForAsync(2 * timings.ReleaseBackoffMs + timings.ReleaseWaitMs);
        var trash = await stage.TrashAsync();
        figures["slices given up"] = trash.Slices;
        figures["of these without receipts"] = trash.Unproven;
        figures["fewest copies at any time"] = log.Fewest;
        figures["copies at the end"] = log.Last.All;
    }

    /// <summary>
    /// Drains two nodes concurrently that share slices with each other and with the node that added the model. Both end
    /// up empty, and the replica count never falls below the target.
    /// </summary>
    public static async Task Drain(IPlannerStage stage, SortedDictionary<string, long> figures)
    {
        var log = await GatherAsync(stage, Copies);
        var leaving = (await log.NowAsync()).Holders[0].Remove(0).Take(2).ToList();
        var held = leaving.Sum(node => log.Last.GetSlices(node).Count);
        log.Begin(copies => WhyFalse(copies) ?? (copies.Fewest < Copies ? $"fewer than {Copies} copies" : null));
        await Task.WhenAll(leaving.Select(stage.DrainAsync));
        var from = stage.NowMs;
        foreach (var done in new[] { 1, 2 })
        {
            await log.UntilAsync(
                $"{done} of the draining nodes to be empty",
                copies => leaving.Count(node => copies.GetSlices(node).Count == 0) >= done);
            figures[$"ms until {done} of 2 hold nothing"] = stage.NowMs - from;
        }
        await log.UntilAsync(
            "their slices to be in the trash", async () => (await stage.TrashAsync()).Slices >= held);
        var trash = await stage.TrashAsync();
        figures["slices given up, and not held at first"] = trash.Slices - held;
        figures["of these without receipts"] = trash.Unproven;
        await CalmAsync(stage, log, [.. Enumerable.Range(0, stage.Nodes).Except(leaving)]);
        figures["fewest copies at any time"] = log.Fewest;
        figures["copies to spare"] = ToSpare(log.Last, Copies);
    }

    /// <summary>
    /// The fullest node silently loses all its data. Audits detect each lost replica, it is recreated elsewhere, and no
    /// other node is suspected.
    /// </summary>
    public static async Task Liar(IPlannerStage stage, SortedDictionary<string, long> figures)
    {
        var log = await GatherAsync(stage, Copies);
        var liar = Fullest(await log.NowAsync(), stage).First();
        var lies = log.Last.GetSlices(liar).Select(slice => (liar, slice)).ToHashSet();
        log.Begin(
            copies => copies.Lies.IsSubsetOf(lies) ? null : "an honest node reports a replica that it does not have");
        figures["false copies"] = lies.Count;
        var others = Enumerable.Range(0, stage.Nodes).Where(n => n != liar).ToList();
        await stage.LieAsync(liar);
        var from = stage.NowMs;
        Assert.True((await log.NowAsync()).Lies.SetEquals(lies),
            $"the liar does not report the expected false replicas: {log.Last}");
        await log.UntilAsync("a false replica to be detected", async () =>
            (await DistrustedAsync(stage, others)).Any(d => d.Distrusted.Count > 0));
        figures["ms until a lie is found out"] = stage.NowMs - from;
        await log.UntilAsync("every false replica to be detected", async () =>
            lies.IsSubsetOf((await DistrustedAsync(stage, others)).SelectMany(d => d.Distrusted)));
        figures["ms until each lie is found out"] = stage.NowMs - from;
        await log.UntilAsync("the lost replicas to be recreated", copies => copies.Fewest >= Copies);
        figures["ms until all copies are there again"] = stage.NowMs - from;
        await CalmAsync(stage, log, others);
        var distrusted = await DistrustedAsync(stage, others);
        figures["honest copies that are distrusted"] = distrusted.Sum(d => d.Distrusted.Count(c => c.Holder != liar));
        figures["verdicts against the liar"] = distrusted.Sum(d => d.Distrusted.Count(c => c.Holder == liar));
        figures["copies to spare"] = ToSpare(log.Last, Copies);
    }

    private static string? WhyFalse(TwinCopies copies) =>
        copies.Lies.IsEmpty ? null : "a node reports a replica that it does not have";

    private static int ToSpare(TwinCopies copies, int wanted) => copies.Holders.Sum(h => Math.Max(0, h.Count - wanted));

    /// <summary>
    /// Joins all nodes, adds the model on node 0, and waits until it is fully replicated, nothing is being fetched and
    /// the initial audits of new replicas are over.
    /// </summary>
    private static async Task<CopyLog> GatherAsync(IPlannerStage stage, int copies)
    {
        var log = new CopyLog(stage);
        var all = Enumerable.Range(0, stage.Nodes).ToList();
        foreach (var node in all) await stage.JoinAsync(node);
        await stage.UntilAsync(
            "all nodes to see each other", () => AllAsync(stage, all, s => s.Online.Count == all.Count - 1));
        await stage.AddAsync(0, copies == Copies ? 0 : copies);
        await log.UntilAsync("all copies", seen => seen.Fewest >= copies);
        await CalmAsync(stage, log, all);
        await log.ForAsync(TwinSetting.Policy.Timings.AuditMs / 2);
        return log;
    }

    private static Task CalmAsync(IPlannerStage stage, CopyLog log, IReadOnlyCollection<int> nodes) => log.UntilAsync(
        "all fetches to finish", () => AllAsync(stage, nodes, s => s.Fetching == 0));

    /// <summary>Returns all nodes except node 0, those holding the most slices first.</summary>
    private static IEnumerable<int> Fullest(TwinCopies copies, IPlannerStage stage) =>
        Enumerable.Range(1, stage.Nodes - 1).OrderByDescending(node => copies.GetSlices(node).Count);

    private static async Task<(int Node, IReadOnlySet<(int Holder, int Slice)> Distrusted)[]> DistrustedAsync(
        IPlannerStage stage, IEnumerable<int> nodes) =>
        await Task.WhenAll(nodes.Select(async node => (node, await stage.DistrustedAsync(node))));

    private static async Task<bool> AllAsync(
        IPlannerStage stage, IEnumerable<int> nodes, Func<TwinSight, bool> see) =>
        (await Task.WhenAll(nodes.Select(stage.LookAsync))).All(see);
}
