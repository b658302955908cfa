using System.Text.Json;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>The other models without which one does not run, in the same words wherever they are told.</summary>
internal static class NeededText
{
    /// <summary>Whether nobody has the whole of it, or any part, and nobody is about to.</summary>
    public static bool IsMissing(NeededInfo needed) => needed.State is "none" or "lost";

    /// <summary>The field "needed".</summary>
    public static void Write(Utf8JsonWriter writer, IEnumerable<NeededInfo> needed) =>
        writer.WriteObjects("needed", needed, (item, model) =>
        {
            item.WriteString("name", model.Model);
            item.WriteStrings("parts", model.Parts);
            item.WriteString("state", model.State);
        });

    /// <summary>"ORG/MODEL (base model, tokenizer)".</summary>
    public static string Name(NeededInfo needed) =>
        $"{needed.Model} ({string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')))})";

    /// <summary>How it stands, in words that follow its name.</summary>
    public static string State(NeededInfo needed) => needed.State switch
    {
        "none" => "nobody keeps it",
        "lost" => "every copy of it is lost",
        "unwatched" => "watched by others",
        "partial" => "only some of its files are kept",
        "proposed" => "proposed",
        "fetching" => "being fetched",
        var risk => risk,
    };

    /// <summary>What to do about one that is missing: "nobody keeps it. Add it: 'weightswarm add ORG/MODEL'".</summary>
    public static string Remedy(NeededInfo needed) =>
        $"{State(needed)}. Add it: 'weightswarm add {ShellText.Word(needed.Model)}'";
}
