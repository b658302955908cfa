using System.Text.Json;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Why a node rests, as <c>pause</c>, <c>resume</c> and <c>status</c> show it.</summary>
internal static class PauseReport
{
    public static void Print(Session session, string verb, PauseReply reply) => session.Print(
        verb,
        json =>
        {
            WriteFields(json, reply.Reasons);
            json.WriteNumber("models_only_here", reply.ModelsOnlyHere);
        },
        text => WriteText(text, reply));

    public static void WriteFields(Utf8JsonWriter json, IEnumerable<PauseReasonInfo> reasons) =>
        json.WriteObjects("paused", reasons, (item, reason) =>
        {
            item.WriteString("reason", reason.Name);
            item.WriteString("text", reason.Text);
            item.WriteString("remedy", reason.Remedy);
            item.WriteTime("until", reason.UntilMs);
        });

    private static void WriteText(TextOutput text, PauseReply reply)
    {
        if (reply.Reasons.Count == 0)
        {
            text.Line("Not paused: weights are sent, fetched and checked.");
            return;
        }
        foreach (var reason in reply.Reasons) text.Line($"Paused {reason.Text}: {reason.Remedy}.");
        text.Line("Nothing is sent, fetched or checked meanwhile. What this node holds stays held, and counts.");
        if (reply.ModelsOnlyHere > 0)
            text.Line($"Nobody else who is online has all of {Plural.Format(reply.ModelsOnlyHere, "model")} that this "
                + "node holds: whoever wants those has to wait.");
    }
}
