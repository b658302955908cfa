using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Words the remedy for a lost model, for every report that shows one.</summary>
public static class LostModelRemedy
{
    /// <summary>The part of a model's magnet link before its id.</summary>
    public const string MagnetPrefix = "magnet:?xt=urn:btmh:1220";

    /// <summary>Returns the choices, given the model's id in hex.</summary>
    /// <remarks><paramref name="awaitsHolders"/> is whether the model recently came from another network.</remarks>
    public static RemedyList Format(
        string modelId, bool awaitsHolders, string name = "the model", bool canWithdraw = true)
    {
        const string Cause = "Its holders may still be in the previous network";
        if (!awaitsHolders) return FormatRecovery(modelId, name).Or(RiskyRemedy.Withdraw(modelId, name, canWithdraw));
        return RemedyAction.Invite.Suggest(
            command => $"{Cause}. Invite them with {command}; their copies count again when they join",
            $"{Cause}. Their copies count again when they join");
    }

    /// <summary>Like <see cref="Format"/>, but starts with the withdrawal: the loss was intended.</summary>
    internal static RemedyList FormatRemoved(string modelId, string name = "the model") =>
        RiskyRemedy.Withdraw(modelId, name).Or(FormatRecovery(modelId, name));

    /// <summary>Returns the choices if the origin may still have the model. They include no withdrawal.</summary>
    /// <param name="commit">The commit that the origin names.</param>
    /// <param name="name">The model's name.</param>
    /// <param name="host">The origin's host name.</param>
    /// <param name="forSpace">The ways to get a node that can store the model; none if there is one.</param>
    internal static RemedyList FormatHosted(ModelCommit commit, string name, string host, RemedyList forSpace) =>
        RemedyList.FromString($"As long as {host} has it, a node with free space downloads it from there again")
            .Or(SuggestDownload(commit, name)).Or(forSpace).Or(FormatRecovery($"{commit.ModelId}", name));

    // Adding a selection's commit would download all of its files.
    private static RemedyList SuggestDownload(ModelCommit commit, string name) => !ModelName.IsCommit(commit.Revision)
        ? "To download it yourself, add the same files again"
        : RemedyAction.Add($"{commit.Repository}@{commit.Revision}", $"Download {name} again")
            .Suggest(command => $"To download it yourself, run {command}");

    private static RemedyList FormatRecovery(string modelId, string name) =>
        RemedyAction.Add(MagnetPrefix + modelId, $"Bring {name} back").Suggest(
            command => $"If another network or a torrent client seeds it, bring it back with {command}; anyone who " +
                "has its files can also add them again",
            "This works if another network or a torrent client still shares it. Anyone who has its files can also " +
            "add them again");
}
