namespace WeightSwarm.Control.Adding;

/// <summary>The warnings that the CLI and the dashboard show before a model is published.</summary>
public static class PrePublishNotices
{
    /// <summary>Describes who can fetch what is about to be published.</summary>
    public static string DescribeAudience(bool isPrivateNetwork) =>
        (isPrivateNetwork
            ? "Any current or future node of this private network can fetch what you publish"
            : "This network is public: anyone on the internet can fetch what you publish")
        + ", and copies cannot be recalled.";

    /// <summary>Says that models will only be proposals; null if none will.</summary>
    /// <param name="isProposal">One value for each model that is about to be published.</param>
    public static string? DescribeProposals(IReadOnlyCollection<bool> isProposal)
    {
        var count = isProposal.Count(one => one);
        if (count == 0) return null;
        var subject = isProposal.Count == 1 ? "This" : count == isProposal.Count ? "These" : $"{count} of these";
        return count == 1 ? $"{subject} will only be a proposal: no node copies it until the founder accepts it."
            : $"{subject} will only be proposals: no node copies them until the founder accepts them.";
    }
}
