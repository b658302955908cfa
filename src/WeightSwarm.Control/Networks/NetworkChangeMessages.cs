using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Describes the effects of changing networks or curators, for the CLI and the dashboard.</summary>
public static class NetworkChangeMessages
{
    /// <summary>Introduces the list of models that the network cannot restore without this node.</summary>
    public static string IntroduceLastCopies(LeavePreview preview) =>
        $"Warning: no other node has an online copy of {Plural.Format(preview.LastCopies.Count, "model")}. " +
        "Once this node leaves, the others cannot restore:";

    /// <summary>Lists the warnings that apply only when the node leaves in order to join another network.</summary>
    public static IEnumerable<string> GetJoinWarnings(LeavePreview current)
    {
        if (current.Private)
            yield return "The network you are leaving is private. Its models are shared in the new one only if you " +
                "offer them to its catalogue or it already lists them.";
    }

    /// <summary>Says what became of a removed curator's models.</summary>
    public static string DescribeCuratorRemoval(CuratorsReply reply) =>
        $"{Plural.Format(reply.TakenOver, "model")} now curated by the founder, {reply.Dropped} dropped from the " +
        "catalogue; no copies were deleted";

    /// <summary>Says who can fetch the models that are offered to a network, and if they are only proposals.</summary>
    public static string DescribeAudience(NetworkInfo network)
    {
        if (!network.CharterKnown) return "Unless the network is private, anyone can fetch and keep what you offer.";
        var audience = network.Private ? $"Any current or future node of {network.Name}"
            : $"{network.Name} is public: anyone";
        return $"{audience} can fetch and keep what you offer."
            + (network.Founder || network.Curator ? "" : " It is only a proposal until the founder accepts it.");
    }
}
