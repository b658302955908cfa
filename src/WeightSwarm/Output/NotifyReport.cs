using System.Text.Json;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Who is told when something needs the owner.</summary>
internal static class NotifyReport
{
    public static void Print(Session session, ReceiversReply reply) => session.Print(
        "notify", json => json.WriteObjects("receivers", reply.Receivers, WriteFields),
        text => WriteText(text, reply, session.Terminal.Clock.GetUtcNow()));

    /// <summary>What each answered to a test.</summary>
    public static void PrintTest(Session session, ReceiversReply reply) => session.Print(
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
        if (reply.Receivers.Count == 0) text.Line("Nobody is told when something needs you.");
        foreach (var receiver in reply.Receivers)
        {
            text.Line(receiver.Address);
            var gets = receiver.ForLife ? "called every five minutes while this node runs"
                : receiver.ToldMs == 0 ? "told when something needs you; nothing yet"
                : $"told when something needs you; last {Words.Ago(receiver.ToldMs, now)}";
            text.Hanging("  ", gets + (receiver.IsConfigured ? " (from the configuration)" : ""));
            if (receiver.Problem.Length > 0) text.Hanging("  ", $"It cannot be told now: {receiver.Problem}.");
        }
    }
}
