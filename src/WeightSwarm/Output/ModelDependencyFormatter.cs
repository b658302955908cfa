using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes a model's dependencies consistently across commands.</summary>
internal static class ModelDependencyFormatter
{
    /// <summary>Whether the network has lost the dependency or never had it, and is not fetching it.</summary>
    public static bool IsMissing(NeededInfo needed) => needed.State is "none" or "lost";

    /// <summary>Formats a dependency's name and roles, such as "ORG/MODEL (base model, tokenizer)".</summary>
    public static string FormatName(NeededInfo needed) =>
        $"{needed.Model} ({string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')))})";

    /// <summary>Describes the dependency's state, as a phrase to follow its name.</summary>
    public static string FormatState(NeededInfo needed) => needed.State switch
    {
        "none" => "not in the network",
        "lost" => "all copies are lost",
        "unwatched" => "tracked by other nodes",
        "partial" => "only some of its files are in the network",
        "proposed" => "proposed",
        "fetching" => "being fetched",
        var risk => risk,
    };

    /// <summary>Describes a missing dependency and the command that adds it.</summary>
    public static string FormatRemedy(NeededInfo needed) =>
        $"{FormatState(needed)}. Add it: 'weightswarm add {ShellQuoting.Quote(needed.Model)}'";
}
