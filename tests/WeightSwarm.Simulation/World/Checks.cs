using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.World;

/// <summary>Queries about the state of the world, for use in scenarios.</summary>
internal static class Checks
{
    /// <summary>Whether all running nodes have the same records.</summary>
    public static bool ViewsEqual(this SimWorld world) => world.Live.Select(HashRecords).Distinct().Count() <= 1;

    /// <summary>Describes how the nodes' record sets differ.</summary>
    public static string DescribeViewDifferences(this SimWorld world)
    {
        var sets = world.Live.ToDictionary(n => n.Number, n => n.Core.Records.ToDictionary(r => r.Key));
        var all = sets.Values.SelectMany(s => s.Keys).Distinct().Order().ToList();
        var lines = all.Where(k => sets.Values.Select(s => s.GetValueOrDefault(k)?.Id).Distinct().Count() > 1)
            .Select(
                k => $"{k.Kind} of {TraceFormatter.FormatNode(world, k.Author)}: " + string.Join(", ", sets.Select(s =>
                $"n{s.Key} {(s.Value.TryGetValue(k, out var r) ? (r.Seq % 1_000_000_000).ToString() : "none")}")));
        return string.Join("\n  ", lines.Take(12).Prepend($"{sets.Count} nodes, {all.Count} registers, these differ:"));
    }

    /// <summary>Returns the lowest number of intact replicas of any slice on running nodes.</summary>
    public static int GetMinCopies(this SimWorld world) =>
        GetSlices(world).Min(s => world.Oracle.CountCopies(s.Model, s.Slice));

    /// <summary>Counts the intact replicas on running nodes.</summary>
    public static int CountCopies(this SimWorld world) =>
        GetSlices(world).Sum(s => world.Oracle.CountCopies(s.Model, s.Slice));

    /// <summary>Counts slices with no intact replica on any surviving node, running or not.</summary>
    public static int CountLostSlices(this SimWorld world, Func<SimNode, bool> survives) =>
        GetSlices(world).Count(s => !world.Nodes.Any(n => survives(n) && n.Disk.Has(s.Model, s.Slice)));

    /// <summary>Counts the replicas above the target on running nodes.</summary>
    public static int CountSurplusCopies(this SimWorld world) => GetSlices(world).Sum(s =>
        Math.Max(0, world.Oracle.CountCopies(s.Model, s.Slice) - GetTarget(world, s.Model)));

    /// <summary>Formats a histogram of replica counts: "2 copies x 12, 3 copies x 4".</summary>
    public static string DescribeCopies(this SimWorld world) => string.Join(", ", GetSlices(world)
        .GroupBy(s => world.Oracle.CountCopies(s.Model, s.Slice)).OrderBy(g => g.Key)
        .Select(g => $"{g.Key} copies x {g.Count()}"));

    /// <summary>Returns the health of the model most at risk, in this node's view.</summary>
    public static ModelHealth? GetWorstHealth(this SimNode node) => node.Core.View is { Models.Length: > 0 } view
        ? ModelHealthReport.FromView(view, node.Now).Models.MaxBy(m => m.Risk)
        : null;

    public static string DescribePlan(this SimNode node) => string.Join("; ", node.Core.Plan.Steps
        .Where(s => s.Action != ReplicationPlanAction.Keep).GroupBy(s => (s.Action, s.Reason))
        .Select(g => $"{g.Key.Action} x {g.Count()}: {g.Key.Reason}"));

    public static bool ConsidersAbsent(this SimNode node, NodeId other) =>
        node.Core.GetAbsentSinceMs(other) is not null;

    /// <summary>Whether any awake node considers another awake node absent.</summary>
    public static bool HasFalseAbsence(this SimWorld world) => world.FindFalseAbsence() is not null;

    /// <summary>Describes the first false absence, or returns null.</summary>
    public static string? FindFalseAbsence(this SimWorld world)
    {
        foreach (var node in world.Live)
            foreach (var other in world.Live)
                if (node.Awake && other.Awake && node.ConsidersAbsent(other.Id))
                    return $"n{node.Number} considers running node n{other.Number} absent";
        return null;
    }

    public static int GetTarget(this SimWorld world, Hash256 model) =>
        world.GetEntry(model).Copies is > 0 and var copies ? copies : world.Policy.Copies;

    private static IEnumerable<(Hash256 Model, int Slice)> GetSlices(SimWorld world) =>
        world.Entries.SelectMany(e => Enumerable.Range(0, e.Slices).Select(s => (e.ModelId, s)));

    private static Hash256 HashRecords(SimNode node)
    {
        using var stream = new MemoryStream();
        foreach (var record in node.Core.Records) stream.Write(record.Id.ToArray());
        return Hash256.Compute(stream.GetBuffer().AsSpan(0, (int)stream.Length));
    }
}
