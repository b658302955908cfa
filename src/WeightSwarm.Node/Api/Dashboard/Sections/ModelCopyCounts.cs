using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>A model's copies, counted by location and audit status.</summary>
/// <param name="Here">Whether this node has a complete copy.</param>
/// <param name="Audited">Recently audited copies at other locations.</param>
/// <param name="Unaudited">Unaudited copies at other locations.</param>
/// <param name="Downloading">Copies being downloaded.</param>
/// <param name="Missing">Required copies that no node is downloading.</param>
internal readonly record struct ModelCopyCounts(bool Here, int Audited, int Unaudited, int Downloading, int Missing)
{
    /// <summary>Counts a model's copies as the <c>health</c> command does, using its least replicated slice.</summary>
    public static ModelCopyCounts FromHealth(ModelHealth model, ModelReadInfo? read)
    {
        var isHere = read is not null && read.Slices == model.Slices && model.Counted > 0;
        var others = (int)model.Counted - (isHere ? 1 : 0);
        var audited = Math.Clamp((int)model.Verified - (isHere ? 1 : 0), 0, others);
        return new ModelCopyCounts(
            isHere, audited, others - audited, (int)model.Fetching,
            Math.Max(0, (int)model.TargetCopies - (int)model.Counted - (int)model.Fetching));
    }

    /// <summary>Describes the counts in words, as alt text for the diagram of copies.</summary>
    public string Describe()
    {
        string[] parts =
        [
            Here ? "1 here" : "", FormatCount(Audited, "elsewhere, audited"),
            FormatCount(Unaudited, "elsewhere, unaudited"), FormatCount(Downloading, "downloading"),
            FormatCount(Missing, "missing"),
        ];
        return $"Copies: {string.Join("; ", parts.Where(part => part.Length > 0))}";
    }

    private static string FormatCount(int count, string label) => count == 0 ? "" : $"{count} {label}";
}
