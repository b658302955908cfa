using System.Globalization;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>Gossip scenarios. Figures are counts, or times in ms.</summary>
internal static class GossipScenarios
{
    private const int Nodes = 6;

    public delegate Task Scenario(ITestbed testbed, SortedDictionary<string, long> figures);

    /// <summary>A node joins five that have been gossiping for a while.</summary>
    public static async Task Join(ITestbed testbed, SortedDictionary<string, long> figures)
    {
        await SetUpAsync(testbed, Nodes - 1);
        var from = testbed.NowMs;
        await testbed.JoinAsync(Nodes - 1);
        await testbed.UntilAsync("the new node to see all others", async () =>
        {
            var view = await testbed.GetViewAsync(Nodes - 1);
            return view.Online.Count == Nodes - 1 && view.Copies >= TestbedSettings.Copies;
        });
        figures["ms until the new node sees all others"] = testbed.NowMs - from;
        figures["bytes of gossip sent by the new node"] = await testbed.GetSentBytesAsync(Nodes - 1);
        await WaitForAllAsync(
            testbed, "all nodes to see the new node", Enumerable.Range(0, Nodes), s => s.Online.Count == Nodes - 1);
        figures["ms until all nodes see the new node"] = testbed.NowMs - from;
        figures["slices on the new node"] = (await testbed.GetViewAsync(Nodes - 1)).Held;
    }

    /// <summary>
    /// Partitions the network into halves with a complete replica each, waits until both reach the replica target, then
    /// heals the partition.
    /// </summary>
    public static async Task Partition(ITestbed testbed, SortedDictionary<string, long> figures)
    {
        int[][] halves = [[0, 1, 2], [3, 4, 5]];
        await SetUpAsync(testbed, Nodes);
        figures["initial replicas"] = await CountHeldAsync(testbed);
        var from = testbed.NowMs;
        await testbed.PartitionAsync(node => node < 3 ? 0 : 1);
        foreach (var half in halves)
            await WaitForAllAsync(testbed, "a half to see the other as offline", half, s => s.Online.IsSubsetOf(half));
        figures["ms to detect the partition"] = testbed.NowMs - from;
        foreach (var half in halves)
            await WaitForAllAsync(
                testbed, "a half to reach the replica target", half, s => s.Copies >= TestbedSettings.Copies);
        figures["ms to reach the target in both halves"] = testbed.NowMs - from;
        figures["replicas during the partition"] = await CountHeldAsync(testbed);
        from = testbed.NowMs;
        await testbed.PartitionAsync(_ => 0);
        await WaitForAllAsync(testbed, "all nodes to see each other", Enumerable.Range(0, Nodes),
            s => s.Online.Count == Nodes - 1 && s.Copies >= TestbedSettings.Copies);
        figures["ms to reconnect"] = testbed.NowMs - from;
    }

    /// <summary>An unknown peer floods a node, which bans it. Honest records still propagate.</summary>
    public static async Task Flood(ITestbed testbed, SortedDictionary<string, long> figures)
    {
        await SetUpAsync(testbed, Nodes);
        figures["ms to propagate a record before the flood"] = await MeasurePropagationAsync(testbed, 2);
        var from = testbed.NowMs;
        await testbed.FloodAsync(1);
        await WaitForAllAsync(testbed, "the victim to ban the attacker", [1], s => s.Banned == 1);
        figures["ms to ban the attacker"] = testbed.NowMs - from;
        figures["ms to propagate a record during the flood"] = await MeasurePropagationAsync(testbed, 8);
        var views = await Task.WhenAll(Enumerable.Range(0, Nodes).Select(testbed.GetViewAsync));
        figures["nodes that see a peer as offline"] = views.Count(s => s.Online.Count < Nodes - 1);
        figures["bans"] = views.Sum(s => s.Banned);
    }

    private static async Task SetUpAsync(ITestbed testbed, int nodes)
    {
        int[] holders = [0, 3, 1];
        // The other nodes join afterwards, because a race for the first copies can leave a surplus.
        foreach (var holder in holders) await testbed.JoinAsync(holder);
        foreach (var holder in holders[..2]) await testbed.AddAsync(holder);
        await WaitForAllAsync(testbed, "the first copies", holders, s => s.Copies >= TestbedSettings.Copies);
        foreach (var node in Enumerable.Range(0, nodes).Except(holders)) await testbed.JoinAsync(node);
        await WaitForAllAsync(testbed, "all copies", Enumerable.Range(0, nodes),
            s => s.Online.Count == nodes - 1 && s.Copies >= TestbedSettings.Copies);
    }

    /// <summary>Measures how long a donation change takes to reach all nodes (median of five).</summary>
    private static async Task<long> MeasurePropagationAsync(ITestbed testbed, int factor)
    {
        List<long> durations = [];
        for (var round = 0; round < 5; round++)
        {
            var (author, from) = (2 + round % 4, testbed.NowMs);
            // The first author publishes twice. Sizes are published as powers of two.
            var bytes = TestbedSettings.DonatedBytes * factor << round / 4;
            await testbed.DonateAsync(author, bytes);
            await WaitForAllAsync(testbed, string.Create(CultureInfo.InvariantCulture, $"{bytes} to be known"),
                Enumerable.Range(0, Nodes).Where(n => n != author), s => s.Donated.GetValueOrDefault(author) == bytes);
            durations.Add(testbed.NowMs - from);
        }
        return durations.Order().ElementAt(2);
    }

    private static async Task<long> CountHeldAsync(ITestbed testbed) =>
        (await Task.WhenAll(Enumerable.Range(0, Nodes).Select(testbed.GetViewAsync))).Sum(s => s.Held);

    private static Task WaitForAllAsync(
        ITestbed testbed, string what, IEnumerable<int> nodes, Func<ObservedNodeState, bool> predicate) =>
        testbed.UntilAsync(what, async () => (await Task.WhenAll(nodes.Select(testbed.GetViewAsync))).All(predicate));
}
