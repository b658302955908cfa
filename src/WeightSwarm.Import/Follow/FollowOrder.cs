namespace WeightSwarm.Import.Follow;

/// <summary>
/// Decides which repositories a rule prefers when its budget or disk cannot take them all.
/// </summary>
/// <remarks>
/// Older models are in a weighted random order, drawn from the network's id and each repository's name. Followers who
/// do not know each other therefore keep different models. The curators of one network choose the same ones, which
/// keeps them within one budget, and divide the downloads by <see cref="FollowShares"/>. A repository's place depends
/// on no other repository, and moves only a little when its likes change a little.
/// </remarks>
internal static class FollowOrder
{
    // Without these, followers would crowd on the popular models, and hardly any would keep one without likes.
    private const int BaseLikes = 100;

    // Small models are preferred only mildly, so that some followers keep the large, popular ones.
    private const double SizeExponent = 0.25;

    /// <summary>
    /// Returns a repository's place in the order, lowest first. A model from the last few days has no likes yet, but is
    /// the most likely to be taken down. Making a catalogued model load comes before adding further old ones.
    /// </summary>
    public static (int Group, double Place) GetRank(FollowedRepository repository, FollowContext context)
    {
        var listed = repository.Listed;
        if (listed.Site is { } site) return (site.Rank, DrawPlace(repository, context.Network));
        if (repository.Need is { IsDue: true }) return (repository.IsNew ? 0 : 1, 0);
        if (repository.IsDependency) return (3, repository.Bytes);
        if (repository.IsNew) return (0, repository.Bytes / (listed.Likes + 1.0));
        return (listed.IsRecent(context.NowMs) ? 1 : 2, DrawPlace(repository, context.Network));
    }

    /// <summary>Hashes a seed and a repository's key to a number that is uniform between 0 and 1, exclusive.</summary>
    public static double Draw(string seed, FollowedRepository repository)
    {
        const int Bits = 52;
        var hash = Hash256.Compute(Encoding.UTF8.GetBytes($"{seed} {repository.Key}"));
        return ((hash.Prefix >> (64 - Bits)) + 0.5) / (1L << Bits);
    }

    // With exponentially distributed places, a model of twice the weight comes first twice as often.
    private static double DrawPlace(FollowedRepository repository, string network)
    {
        var weight = ((double)repository.Listed.Likes + BaseLikes) / Math.Pow(repository.Bytes + 1.0, SizeExponent);
        return -Math.Log(Draw(network, repository)) / weight;
    }
}
