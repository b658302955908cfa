using System.Text.Json;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>What has become of a model where it came from.</summary>
internal static class OriginText
{
    /// <summary>Whether it can no longer be had there as it was.</summary>
    public static bool HasChanged(ModelHealth model) => model.Origin is { ExtraCopies: > 0 };

    /// <summary>The change and what follows from it, to stand behind the model's name.</summary>
    public static string Change(ModelHealth model, DateTimeOffset now) =>
        $"{model.Origin.Words}, first seen {Words.Ago(model.Origin.SinceMs, now)}. "
        + $"So {model.TargetCopies} copies are wanted, not {model.TargetCopies - model.Origin.ExtraCopies}.";

    /// <summary>For a table; a dash while nobody can tell.</summary>
    public static string Brief(ModelHealth model) => model.Origin?.State.Replace('-', ' ') ?? "-";

    /// <summary>The field <c>origin</c>; null while nobody can tell.</summary>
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
