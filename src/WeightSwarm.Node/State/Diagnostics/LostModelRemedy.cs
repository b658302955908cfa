using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Words the remedy for a lost model, for every report that shows one.</summary>
public static class LostModelRemedy
{
    /// <summary>Returns sentences without a final full stop, given the model's id in hex.</summary>
    /// <remarks><paramref name="awaitsHolders"/> is whether the model recently came from another network.</remarks>
    public static string Format(string modelId, bool awaitsHolders) => awaitsHolders
        ? "Its holders may still be in the previous network. Invite them with `weightswarm invite`; their copies " +
            "count again when they join"
        : $"{FormatRecovery(modelId)}. {RiskyRemedy.Withdraw(modelId)}";

    /// <summary>Like <see cref="Format"/>, but starts with the withdrawal: the loss was intended.</summary>
    internal static string FormatRemoved(string modelId) =>
        $"{RiskyRemedy.Withdraw(modelId)}. {FormatRecovery(modelId)}";

    private static string FormatRecovery(string modelId) =>
        "If another network or a torrent client seeds it, bring it back with " +
        $"`weightswarm add {ShellQuoting.Quote($"magnet:?xt=urn:btmh:1220{modelId}")}`; anyone who has its files can " +
        "also add them again";
}
