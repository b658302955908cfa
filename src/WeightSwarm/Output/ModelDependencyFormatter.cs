using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Follow;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes a model's dependencies consistently across commands.</summary>
internal static class ModelDependencyFormatter
{
    /// <summary>Formats a dependency's name and roles, such as "ORG/MODEL (base model, tokenizer)".</summary>
    public static string FormatName(NeededInfo needed) =>
        $"{needed.GetReference()} ({string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')))})";

    /// <summary>Describes the dependency's state, as a phrase to follow its name.</summary>
    public static string FormatState(NeededInfo needed) => needed.GetState() switch
    {
        DependencyState.None => "not in the network",
        _ when needed.GetRisk() == ModelLossRisk.Lost => "all copies are lost",
        DependencyState.Partial => "only some of its files are in the network",
        DependencyState.Proposed => "proposed",
        DependencyState.Fetching => "being fetched",
        _ => needed.State,
    };

    /// <summary>Describes a missing dependency and the command that adds it.</summary>
    public static string FormatRemedy(NeededInfo needed) =>
        $"{FormatState(needed)}. Add it: '{ChosenHubs.FormatAddCommand(needed.GetReference(), needed.Hub)}'";
}
