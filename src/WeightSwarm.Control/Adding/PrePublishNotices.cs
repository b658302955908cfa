namespace WeightSwarm.Control.Adding;

/// <summary>The warning that the CLI and the dashboard show before a model is published.</summary>
public static class PrePublishNotices
{
    /// <summary>Describes who can fetch what is about to be published.</summary>
    public static string DescribeAudience(bool isPrivateNetwork) =>
        (isPrivateNetwork
            ? "Any current or future node of this private network can fetch what you publish"
            : "This network is public: anyone on the internet can fetch what you publish")
        + ", and copies cannot be recalled.";
}
