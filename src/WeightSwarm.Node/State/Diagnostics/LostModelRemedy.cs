using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Words the remedy for a lost model, for every report that shows one.</summary>
public static class LostModelRemedy
{
    /// <summary>Returns a sentence without its full stop, given the model's id in hex.</summary>
    public static string Format(string modelId) =>
        "If another network or a torrent client seeds it, bring it back with " +
        $"`weightswarm add {ShellQuoting.Quote($"magnet:?xt=urn:btmh:1220{modelId}")}`; anyone who has its files can " +
        "also add them again";
}
