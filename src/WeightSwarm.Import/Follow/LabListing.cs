namespace WeightSwarm.Import.Follow;

/// <summary>Lists and describes a hub's public repositories. Its methods throw if the server fails.</summary>
internal interface IRepositoryLister
{
    /// <summary>Lists the repositories that a rule's source names.</summary>
    Task<IReadOnlyList<ListedRepository>> ListAsync(FollowRule rule, CancellationToken cancellation);

    /// <summary>Describes a repository, following any rename; null if it is not public.</summary>
    Task<ListedRepository?> DescribeAsync(string name, CancellationToken cancellation);
}

/// <summary>The repositories of a rule on a hub, which are still found after their organisation is renamed.</summary>
/// <param name="Repositories">The complete listing.</param>
/// <param name="MovedTo">See <see cref="FollowState.MovedTo"/>.</param>
/// <param name="Successor">Another organisation that the repositories were transferred to; usually null.</param>
internal sealed record LabListing(IReadOnlyList<ListedRepository> Repositories, string? MovedTo, string? Successor)
{
    private const int MaxProbed = 3;

    public static async Task<LabListing> ReadAsync(
        FollowState state, IRepositoryLister hub, CancellationToken cancellation)
    {
        var listing = new LabListing(await hub.ListAsync(state.ListedRule, cancellation), state.MovedTo, null);
        var known = state.ListOwn().Where(one => one is { NewOwner: null, Listed.HasId: true }).ToList();
        var ids = known.Select(one => one.Listed.Id).ToHashSet();
        if (state.ListedRule.Organisation is not { } organisation || known.Count == 0
            || listing.Repositories.Any(listed => ids.Contains(listed.Id))) return listing;

        // A repository that left earlier says nothing about where the organisation went.
        var last = known.GroupBy(one => one.IsGone ? one.GoneMs : long.MaxValue).MaxBy(group => group.Key)!;
        foreach (var repository in last.OrderByDescending(one => one.Listed.Likes)
            .ThenBy(one => one.Name, StringComparer.Ordinal).Take(MaxProbed))
        {
            if (await hub.DescribeAsync(repository.Name, cancellation) is not { } found
                || found.Id != repository.Listed.Id) continue;
            var other = found.Name.Split('/')[0];
            if (other == organisation) break;
            var moved = await hub.ListAsync(state.Rule.WithOrganisation(other), cancellation);
            // An organisation with mostly other models has received these, and the owner never chose to follow it.
            var isRenamed = moved.Count > 0 && 2 * moved.Count(listed => ids.Contains(listed.Id)) >= moved.Count;
            return isRenamed ? new(moved, other, null) : listing with { Successor = other };
        }
        return listing;
    }

    /// <summary>Merges the listing, which was read at a time in Unix milliseconds.</summary>
    public FollowState ApplyTo(FollowState state, long nowMs) =>
        state.WithListing(Repositories, nowMs) with { MovedTo = MovedTo };
}
