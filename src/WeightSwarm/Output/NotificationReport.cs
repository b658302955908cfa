using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the recipients of notifications.</summary>
internal static class NotificationReport
{
    public static void Print(CliSession session, ReceiversReply reply) => session.Print(
        "notify", json => json.WriteObjects("receivers", reply.Receivers, WriteFields),
        text => WriteText(text, reply, session.Terminal.Clock.GetUtcNow()));

    /// <summary>Prints each recipient's response to a test message.</summary>
    public static void PrintTest(CliSession session, ReceiversReply reply) => session.Print(
        "notify-test",
        json => json.WriteObjects("receivers", reply.Receivers, (item, receiver) =>
        {
            item.WriteString("address", receiver.Address);
            item.WriteString("kind", receiver.Kind);
            item.WriteBoolean("delivered", receiver.Problem.Length == 0);
            item.WriteString("answer", receiver.Answer);
        }),
        text =>
        {
            foreach (var receiver in reply.Receivers)
            {
                text.Line($"{receiver.Address}: {(receiver.Problem.Length == 0 ? "delivered" : "not delivered")}");
                text.Hanging("  ", $"{receiver.Answer}.");
            }
        });

    private static void WriteFields(Utf8JsonWriter item, ReceiverInfo receiver)
    {
        item.WriteString("address", receiver.Address);
        item.WriteString("kind", receiver.Kind);
        item.WriteString("gets", receiver.ForLife ? "signs-of-life" : "troubles");
        item.WriteString("from", receiver.IsConfigured ? "configuration" : "command");
        item.WriteTime("told_at", receiver.ToldMs);
        item.WriteOptional("problem", receiver.Problem);
    }

    private static void WriteText(TextOutput text, ReceiversReply reply, DateTimeOffset now)
    {
        if (reply.Receivers.Count == 0) text.Line("No notification recipients are configured.");
        foreach (var receiver in reply.Receivers)
        {
            text.Line(receiver.Address);
            var description = receiver.ForLife ? "heartbeat every five minutes while this node is running"
                : receiver.ToldMs == 0 ? "receives problem reports; none sent yet"
                : $"receives problem reports; the last was sent {DisplayFormatter.FormatAge(receiver.ToldMs, now)}";
            text.Hanging("  ", description + (receiver.IsConfigured ? " (from the configuration)" : ""));
            if (receiver.Problem.Length > 0) text.Hanging("  ", $"Delivery is failing: {receiver.Problem}.");
        }
    }
}
