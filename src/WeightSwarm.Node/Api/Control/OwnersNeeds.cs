using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>The troubles that ask something of the owner, as the things that he or she has to do: the terminal and the
/// browser count them alike.</summary>
public static class OwnersNeeds
{
    private const string Note = "note";

    /// <summary>The gravest first. Troubles of the node itself that one step mends are one thing.</summary>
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
