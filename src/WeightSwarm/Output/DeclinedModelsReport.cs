using Google.Protobuf.Collections;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Prints the owner's rules for which models this node must not store (<c>decline</c>, <c>declined</c>, <c>accept</c>).
/// </summary>
internal static class DeclinedModelsReport
{
    public static void Print(string schema, CliSession session, DeclinedReply reply, Action<TextOutput> text) =>
        session.Print(
            schema,
            json =>
            {
                if (reply.Number > 0) json.WriteNumber("number", reply.Number);
                json.WriteObjects("rules", reply.Rules, WriteRule);
            },
            text);

    /// <summary>Prints a new rule, the models that it matches, and how to remove any that are already stored.</summary>
    public static void WriteNewRule(TextOutput text, DeclinedReply reply)
    {
        if (reply.Rules.FirstOrDefault(rule => rule.Number == reply.Number) is not { } added) return;
        text.Line($"Rule {added.Number}: this node declines models that match: {added.Words}{FormatReason(added)}.");
        text.Line(added.Models.Count == 0
            ? "It matches no catalogued models."
            : $"It matches {Plural.Format(added.Models.Count, "catalogued model")}: {FormatModels(added.Models)}");
        if (added.Held.Count == 0) return;
        text.Line();
        text.Line("This node already stores matching models. It keeps and shares them, and the network still counts " +
            "them:");
        foreach (var held in added.Held)
            text.Line(
                $"  {held.Model}@{DisplayFormatter.Abbreviate(held.Revision)}: {Plural.Format(held.Slices, "part")}, "
                + ByteSize.FormatCompact(held.Bytes) + (held.InPlace ? ", your own files" : ""));
        if (added.Held.Any(held => !held.InPlace))
            text.Line("To move a donated folder's data to other nodes and empty it: weightswarm donate 0 PATH");
    }

    public static void WriteList(TextOutput text, DeclinedReply reply)
    {
        if (reply.Rules.Count == 0)
        {
            text.Line("No decline rules.");
            return;
        }
        var table = new Table(">RULE", "DECLINES", ">?MODELS", ">?HELD", "REASON");
        foreach (var rule in reply.Rules)
            table.Add(
                TableCell.FromNumber(rule.Number), rule.Words, TableCell.FromNumber((ulong)rule.Models.Count),
                TableCell.FromNumber((ulong)rule.Held.Count), DisplayFormatter.OrDash(rule.Reason));
        text.Table(table);
    }

    private static void WriteRule(Utf8JsonWriter json, DeclineInfo rule)
    {
        json.WriteNumber("number", rule.Number);
        json.WriteOptional("licence", rule.Licence);
        json.WriteNullable("larger_than_bytes", rule.LargerThan > 0 ? rule.LargerThan : null);
        json.WriteOptional("name", rule.Name);
        json.WriteOptional("hazard", rule.Hazard);
        json.WriteOptional("reason", rule.Reason);
        json.WriteTime("since", rule.SinceMs);
        json.WriteStrings("models", rule.Models);
        json.WriteObjects("held", rule.Held, (item, held) =>
        {
            item.WriteString("model", held.Model);
            item.WriteString("revision", held.Revision);
            item.WriteNumber("slices", held.Slices);
            item.WriteNumber("bytes", held.Bytes);
            item.WriteBoolean("in_place", held.InPlace);
        });
    }

    private static string FormatReason(DeclineInfo rule) => rule.Reason.Length == 0 ? "" : $" ({rule.Reason})";

    private static string FormatModels(RepeatedField<string> models) =>
        string.Join(", ", models.Take(5)) + (models.Count > 5 ? $" and {models.Count - 5} more" : "");
}
