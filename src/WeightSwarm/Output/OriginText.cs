using System.Text.Json;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Describes the state of a model at its origin.</summary>
internal static class OriginText
{
    /// <summary>Whether the model is no longer available unchanged at its origin.</summary>
    public static bool HasChanged(ModelHealth model) => model.Origin is { ExtraCopies: > 0 };

    /// <summary>Describes the change and its effect on the target, as a phrase to follow the model's name.</summary>
    public static string DescribeChange(ModelHealth model, DateTimeOffset now) =>
        $"{model.Origin.Words}, first seen {DisplayText.FormatAge(model.Origin.SinceMs, now)}. Its target is now " +
        $"{model.TargetCopies} copies instead of {model.TargetCopies - model.Origin.ExtraCopies}.";

    /// <summary>Returns the state for a table cell, or a dash if it is unknown.</summary>
    public static string FormatState(ModelHealth model) => model.Origin?.State.Replace('-', ' ') ?? "-";

    /// <summary>Writes the <c>origin</c> field; null if the state is unknown.</summary>
    public static void Write(Utf8JsonWriter json, OriginInfo? origin)
    {
        if (origin is null)
        {
            json.WriteNull("origin");
            return;
        }
        json.WriteStartObject("origin");
        json.WriteString("state", origin.State);
        json.WriteString("host", origin.Host);
        json.WriteOptional("detail", origin.Detail);
        json.WriteTime("since", origin.SinceMs);
        json.WriteTime("looked_at", origin.LookedMs);
        json.WriteNumber("seen_by", origin.SeenBy);
        json.WriteNumber("extra_copies", origin.ExtraCopies);
        json.WriteEndObject();
    }
}
