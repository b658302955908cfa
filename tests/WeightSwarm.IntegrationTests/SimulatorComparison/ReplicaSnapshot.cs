using System.Collections.Immutable;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>A snapshot of which nodes hold which slices.</summary>
/// <param name="Holders">For each slice, the running nodes that report it and have it intact on disk.</param>
/// <param name="FalseReports">Slices that a running node reports but does not have.</param>
internal sealed record ReplicaSnapshot(
    ImmutableArray<ImmutableSortedSet<int>> Holders, ImmutableSortedSet<(int Node, int Slice)> FalseReports)
{
    /// <summary>Lowest replica count of any slice.</summary>
    public int MinCopies => Holders.Min(h => h.Count);

    /// <summary>Highest replica count of any slice.</summary>
    public int MaxCopies => Holders.Max(h => h.Count);

    public int TotalCopies => Holders.Sum(h => h.Count);

    /// <summary>The slices that a node holds.</summary>
    public IReadOnlyList<int> GetSlices(int node) =>
        [.. Enumerable.Range(0, Holders.Length).Where(slice => Holders[slice].Contains(node))];

    /// <summary>Builds a snapshot by checking the nodes' reports against their disks.</summary>
    public static ReplicaSnapshot From(
        int slices, IEnumerable<(int Node, int Slice)> reported, Func<int, int, bool> isIntact)
    {
        var holders = Enumerable.Range(0, slices).Select(_ => ImmutableSortedSet.CreateBuilder<int>()).ToList();
        var falseReports = ImmutableSortedSet.CreateBuilder<(int, int)>();
        foreach (var (node, slice) in reported)
        {
            if (isIntact(node, slice)) holders[slice].Add(node);
            else falseReports.Add((node, slice));
        }
        return new ReplicaSnapshot([.. holders.Select(h => h.ToImmutable())], falseReports.ToImmutable());
    }

    public override string ToString() =>
        $"{string.Join(' ', Holders.Select((h, slice) => $"{slice}:[{string.Join(',', h)}]"))}" +
        (FalseReports.IsEmpty ? "" : $"; missing: {string.Join(' ', FalseReports)}");
}
