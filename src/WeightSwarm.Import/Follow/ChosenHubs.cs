using WeightSwarm.Import.Downloads;

namespace WeightSwarm.Import.Follow;

/// <summary>Knows which hubs the owner has chosen for repositories, through a rule or a finished download.</summary>
internal sealed class ChosenHubs(FollowStore rules, DownloadJobManager jobs)
{
    /// <summary>Lists the hubs by catalogue name, best first and without their tokens.</summary>
    public ILookup<string, HuggingFaceConnection> ListByModel() =>
        ListFollowed().Concat(ListDownloaded()).ToLookup(one => one.Model, one => one.Access with { Token = "" });

    private IEnumerable<(string Model, HuggingFaceConnection Access)> ListFollowed() =>
        from follower in rules.All
        where !follower.Rule.IsMirror
        from repository in follower.State.Repositories.Values
        where !repository.IsGone
        select (repository.Key, follower.Access);

    private IEnumerable<(string Model, HuggingFaceConnection Access)> ListDownloaded()
    {
        foreach (var job in jobs.List())
            if (job is { FinalProofError: null, Stored: HubDownloadJob { Outcome: JobOutcome.Succeeded } })
                yield return (job.Stored.Model, job.Access);
    }
}
