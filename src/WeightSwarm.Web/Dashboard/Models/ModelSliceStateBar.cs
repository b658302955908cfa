using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>One bar in the diagram of a model's holders, showing the state of each model slice.</summary>
/// <param name="Kinds">One CSS class per slice. <see cref="AllKinds"/> lists those for a single node, with their
/// labels.</param>
internal sealed record ModelSliceStateBar(string[] Kinds)
{
    public static IReadOnlyList<(string Kind, string Words)> AllKinds { get; } =
    [
        ("here", "here"), ("checked", "checked"), ("unchecked", "not checked yet"), ("coming", "downloading"),
        ("idle", "not counted"), ("missing", "not held"),
    ];

    internal readonly record struct BarSegment(string Kind, int First, int Count);

    /// <summary>Number of model slices stored, including those that do not count as replicas.</summary>
    public int Held => Kinds.Count(kind => kind is not ("missing" or "coming"));

    public static ModelSliceStateBar FromWhyReply(WhyReply why, string node, bool isHere) => new(
        [.. why.Slices.Select(slice => GetKind(slice.Copies.FirstOrDefault(copy => copy.NodeId == node), isHere))]);

    /// <summary>
    /// Returns the ranges of model slices to draw. Each slice is its own range, unless there are more than
    /// <paramref name="maxSeparate"/> slices; then adjacent slices in the same state are merged.
    /// </summary>
    public List<BarSegment> GetRuns(int maxSeparate)
    {
        var runs = new List<BarSegment>();
        for (var part = 0; part < Kinds.Length; part++)
        {
            if (Kinds.Length > maxSeparate && runs.Count > 0 && runs[^1].Kind == Kinds[part])
                runs[^1] = runs[^1] with { Count = runs[^1].Count + 1 };
            else runs.Add(new BarSegment(Kinds[part], part, 1));
        }
        return runs;
    }

    /// <summary>Returns this bar's alt text, such as "3 parts audited, 1 part downloading".</summary>
    public string Describe() => string.Join(", ", AllKinds
        .Select(kind => (Count: Kinds.Count(k => k == kind.Kind), kind.Words)).Where(kind => kind.Count > 0)
        .Select(kind => $"{Plural.Format(kind.Count, "part")} {kind.Words}"));

    private static string GetKind(WhyCopy? copy, bool isHere) =>
        copy is null ? "missing"
        : copy.Claim ? "coming"
        : !copy.Counted ? "idle"
        : isHere ? "here"
        : copy.Verified ? "checked" : "unchecked";
}
