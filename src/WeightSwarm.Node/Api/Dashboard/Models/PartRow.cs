using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>How one node, or all together, stand with each part of a model.</summary>
/// <param name="Kinds">
/// A word for each part: "here", "checked", "unchecked", "coming", "idle" (there, and counts for nothing) or "missing".
/// </param>
internal sealed record PartRow(string[] Kinds)
{
    /// <summary>Every kind, with its words.</summary>
    public static IReadOnlyList<(string Kind, string Words)> AllKinds { get; } =
    [
        ("here", "here"), ("checked", "checked"), ("unchecked", "not checked yet"), ("coming", "on the way"),
        ("idle", "not counted"), ("missing", "not there"),
    ];

    /// <summary>Parts that stand alike and lie side by side.</summary>
    internal readonly record struct Run(string Kind, int First, int Count);

    /// <summary>How many parts are there, whether they count or not.</summary>
    public int Held => Kinds.Count(kind => kind is not ("missing" or "coming"));

    /// <summary>What a node has, as <c>why</c> tells it.</summary>
    public static PartRow Of(WhyReply why, string node, bool isHere) => new(
        [.. why.Slices.Select(slice => KindOf(slice.Copies.FirstOrDefault(copy => copy.NodeId == node), isHere))]);

    /// <summary>From left to right; with few parts each is a run of its own.</summary>
    public List<Run> Runs(int mostAlone)
    {
        var runs = new List<Run>();
        for (var part = 0; part < Kinds.Length; part++)
        {
            if (Kinds.Length > mostAlone && runs.Count > 0 && runs[^1].Kind == Kinds[part])
                runs[^1] = runs[^1] with { Count = runs[^1].Count + 1 };
            else runs.Add(new Run(Kinds[part], part, 1));
        }
        return runs;
    }

    /// <summary>"3 parts checked, 1 part on the way": for those who do not see the drawing.</summary>
    public string Words() => string.Join(", ", AllKinds
        .Select(kind => (Count: Kinds.Count(k => k == kind.Kind), kind.Words)).Where(kind => kind.Count > 0)
        .Select(kind => $"{Plural.Format(kind.Count, "part")} {kind.Words}"));

    private static string KindOf(WhyCopy? copy, bool isHere) =>
        copy is null ? "missing"
        : copy.Claim ? "coming"
        : !copy.Counted ? "idle"
        : isHere ? "here"
        : copy.Verified ? "checked" : "unchecked";
}
