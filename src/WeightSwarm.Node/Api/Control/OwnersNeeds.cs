using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Groups the problems that need the owner's attention into action items, so that the CLI and the dashboard count them
/// the same way.
/// </summary>
public static class OwnersNeeds
{
    private const string Note = "note";

    /// <summary>
    /// Groups problems, most severe first. Problems of the node itself that share a remedy form one item.
    /// </summary>
    public static IReadOnlyList<IReadOnlyList<TroubleInfo>> Of(IEnumerable<TroubleInfo> troubles)
    {
        var needs = new List<List<TroubleInfo>>();
        foreach (var trouble in troubles.Where(t => t.Gravity != Note))
            if (trouble is { About.Length: 0, Remedy.Length: > 0 }
                && needs.Find(need => need[0].About.Length == 0 && need[0].Remedy == trouble.Remedy) is { } same)
                same.Add(trouble);
            else needs.Add([trouble]);
        return needs;
    }
}
