using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>An obstacle to a handover, or choices for ending the wait, or both; one line in a terminal.</summary>
/// <param name="Obstacle">A sentence without a final full stop; may be empty.</param>
/// <param name="Remedies">The choices.</param>
public sealed record HandoverAdvice(string Obstacle, RemedyList Remedies)
{
    /// <summary>The obstacle and its remedies as sentences.</summary>
    public string Text => RemedyList.FromString(Obstacle).Or(Remedies).Text;

    /// <summary>Joins pieces of advice into one, whose obstacle is never empty.</summary>
    public static HandoverAdvice Combine(IReadOnlyList<HandoverAdvice> advice)
    {
        var obstacles = advice.Select(each => each.Obstacle).Where(obstacle => obstacle.Length > 0)
            .DefaultIfEmpty("This node cannot finish handing over its copies");
        var remedies = advice.Aggregate(RemedyList.None, (all, each) => all.Or(each.Remedies));
        return new(string.Join(". ", obstacles), remedies);
    }
}
