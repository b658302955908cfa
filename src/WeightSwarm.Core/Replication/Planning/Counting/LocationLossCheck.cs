namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>Decides whether a model could still be restored after the loss of any one failure domain.</summary>
public static class LocationLossCheck
{
    /// <summary>
    /// Whether every slice, and the files of the commit that was rated, have two staying replicas that are online or
    /// away as usual. Counted replicas never share a failure domain.
    /// </summary>
    public static bool SurvivesLocationLoss(this ModelHealth model) => model.Expected >= 2
        && model.Commits.Where(commit => commit.Group.IsMain || model.NamedCommit is not null)
            .All(commit => commit.Expected >= 2);
}
