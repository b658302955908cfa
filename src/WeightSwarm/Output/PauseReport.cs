using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints why a node is paused, for <c>pause</c>, <c>resume</c> and <c>status</c>.</summary>
internal static class PauseReport
{
    public static void Print(CliSession session, string command, PauseReply reply) => session.Print(
        command,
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
            text.Line("Not paused: uploads, downloads and checks are running.");
            return;
        }
        foreach (var reason in reply.Reasons) text.Line($"Paused {reason.Text}: {reason.Remedy}.");
        text.Line("Uploads, downloads and checks are suspended. Stored copies are kept, and the network still counts " +
            "them.");
        if (reply.ModelsOnlyHere > 0)
            text.Line("This node has the only complete online copy of " +
                $"{Plural.Format(reply.ModelsOnlyHere, "model")}; others cannot download " +
                $"{(reply.ModelsOnlyHere == 1 ? "it" : "them")} until it resumes.");
    }
}
