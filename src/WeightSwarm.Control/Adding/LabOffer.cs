using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>The offer to fill a founder's donation with a lab's models, in <c>setup</c> and the dashboard.</summary>
public static class LabOffer
{
    /// <summary>A lab on Hugging Face to show as an example.</summary>
    public const string Example = "deepseek-ai";

    /// <summary>Says what accepting the offer means.</summary>
    public const string Explanation =
        "You can fill the donated space with a lab's models from Hugging Face, including its future releases. " +
        "You see the list before anything is downloaded.";

    /// <summary>Whether a node could follow a lab, and follows none.</summary>
    public static bool AppliesTo(StatusReply node) =>
        node is { Network.Founder: true, Donations.Count: > 0, Following.Count: 0 };

    /// <summary>Returns the rule's budget in bytes: the donated space, less 5 % for the models' metadata.</summary>
    public static ulong GetBudget(StatusReply node) =>
        node.Donations.Aggregate(0UL, (sum, donation) => sum + donation.QuotaBytes) / 20 * 19;
}
