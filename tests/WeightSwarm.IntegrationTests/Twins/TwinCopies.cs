using System.Collections.Immutable;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>A snapshot of which nodes hold which slices.</summary>
/// <param name="Holders">For each slice, the running nodes that report it and have it intact on disk.</param>
/// <param name="Lies">Slices that a running node reports but does not have.</param>
internal sealed record TwinCopies(
    ImmutableArray<ImmutableSortedSet<int>> Holders, ImmutableSortedSet<(int Node, int Slice)> Lies)
{
    /// <summary>Lowest replica count of any slice.</summary>
    public int Fewest => Holders.Min(h => h.Count);

    /// <summary>Highest replica count of any slice.</summary>
    public int Most => Holders.Max(h => h.Count);

    public int All => Holders.Sum(h => h.Count);

    /// <summary>The slices that a node holds.</summary>
    public IReadOnlyList<int> GetSlices(int node) =>
        [.. Enumerable.Range(0, Holders.Length).Where(slice => Holders[slice].Contains(node))];

    /// <summary>Builds a snapshot by checking the nodes' reports against their disks.</summary>
    public static TwinCopies Of(int slices, IEnumerable<(int Node, int Slice)> said, Func<int, int, bool> isThere)
    {
        var holders = Enumerable.Range(0, slices).Select(_ => ImmutableSortedSet.CreateBuilder<int>()).ToList();
        var lies = ImmutableSortedSet.CreateBuilder<(int, int)>();
        foreach (var (node, slice) in said)
        {
            if (isThere(node, slice)) holders[slice].Add(node);
            else lies.Add((node, slice));
        }
        return new TwinCopies([.. holders.Select(h => h.ToImmutable())], lies.ToImmutable());
    }

    public override string ToString() =>
        $"{string.Join(' ', Holders.Select((h, slice) => $"{slice}:[{string.Join(',', h)}]"))}" +
        (Lies.IsEmpty ? "" : $"; missing: {string.Join(' ', Lies)}");
}
