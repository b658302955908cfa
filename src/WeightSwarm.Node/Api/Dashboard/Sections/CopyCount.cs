using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>How many copies of a model there are, by where and how sure they are.</summary>
/// <param name="Here">This node has a whole one.</param>
/// <param name="Checked">In other homes, and proved lately.</param>
/// <param name="Unchecked">In other homes, and not proved yet.</param>
/// <param name="Coming">Being fetched.</param>
/// <param name="Missing">Wanted, and on nobody's way.</param>
internal readonly record struct CopyCount(bool Here, int Checked, int Unchecked, int Coming, int Missing)
{
    /// <summary>As <c>health</c> counts them: by the part that has fewest.</summary>
    public static CopyCount Of(ModelHealth model, ModelReadInfo? read)
    {
        var isHere = read is not null && read.Slices == model.Slices && model.Counted > 0;
        var others = (int)model.Counted - (isHere ? 1 : 0);
        var proved = Math.Clamp((int)model.Verified - (isHere ? 1 : 0), 0, others);
        return new CopyCount(
            isHere, proved, others - proved, (int)model.Fetching,
            Math.Max(0, (int)model.TargetCopies - (int)model.Counted - (int)model.Fetching));
    }

    /// <summary>For those who do not see the drawing.</summary>
    public string Words()
    {
        string[] parts =
        [
            Here ? "1 here" : "", Some(Checked, "in other homes, checked"),
            Some(Unchecked, "in other homes, not checked yet"), Some(Coming, "on the way"), Some(Missing, "missing"),
        ];
        return $"Copies: {string.Join("; ", parts.Where(part => part.Length > 0))}";
    }

    private static string Some(int count, string what) => count == 0 ? "" : $"{count} {what}";
}
