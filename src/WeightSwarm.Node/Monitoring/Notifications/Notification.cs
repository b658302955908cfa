using System.Text.Unicode;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// An immutable message to the node's owner: a one-line title short enough for a phone's lock screen, and each alert
/// with its remedy. The changes are empty for a test or a heartbeat.
/// </summary>
public sealed record Notification(string Title, string Body, AlertChanges Changes)
{
    private const int MaxNamed = 3, MaxItems = 10, MaxLineBytes = 1400, MaxRemedyBytes = 1100;
    private const int Silent = 2, Audible = 5, Urgent = 8;

    internal string Text => $"{Title}\n\n{Body}";

    /// <summary>The highest severity among the new alerts, "danger" or "attention"; empty if there are none.</summary>
    internal string Severity =>
        Changes.Raised.IsEmpty ? "" : SeverityText.Format(Changes.Raised.Max(m => m.Diagnostic.Kind.Severity));

    /// <summary>The priority on Gotify's scale of 0 to 10. Its app sounds from 4, and pops up from 8.</summary>
    internal int Priority
    {
        get => Severity switch { "danger" => Urgent, "attention" => Audible, _ => field };
        private init;
    } = Silent;

    /// <summary>Creates a notification for a non-empty set of changes on the named machine.</summary>
    internal static Notification FromChanges(AlertChanges changes, string machine)
    {
        var body = new StringBuilder();
        var raised = changes.Raised.GroupBy(alert => alert.Diagnostic).ToList();
        foreach (var item in raised.Take(MaxItems).Select(FormatRaised)
            .Concat(changes.Resolved.GroupBy(t => t.Name).Select(FormatResolved)))
            body.Append(SanitiseLine(item)).Append("\n\n");
        var others = changes.OtherCount + Math.Max(0, raised.Count - MaxItems);
        if (others > 0)
            body.Append(ContainerEnvironment.ToHostCommands(
                $"{Plural.Format(others, "other problem")} may need your attention: `weightswarm status`."));
        return new Notification(
            SanitiseLine($"WeightSwarm on {machine}: {FormatSubject(changes)}"), body.ToString().TrimEnd(), changes);
    }

    /// <summary>Creates the message of <c>notify test</c>.</summary>
    public static Notification CreateTest(string machine) => new(
        $"WeightSwarm on {machine}: test message", "You will be notified here when something needs your attention.",
        new AlertChanges([], [], 0))
    {
        Priority = Audible,
    };

    /// <summary>Creates the periodic message whose absence shows that the node is down.</summary>
    public static Notification CreateHeartbeat(string machine) => new(
        $"WeightSwarm on {machine}: running",
        "This heartbeat is sent every few minutes. If it stops, the node is down.", new AlertChanges([], [], 0));

    /// <summary>Limits a text to a number of UTF-8 bytes, without splitting a character.</summary>
    internal static string Truncate(string text, int maxBytes)
    {
        _ = Utf8.FromUtf16(text, new byte[Math.Max(0, maxBytes)], out var kept, out _);
        return text[..kept];
    }

    private static string FormatSubject(AlertChanges changes)
    {
        if (changes.Raised.IsEmpty && changes.OtherCount == 0) return "all problems resolved";
        var parts = new List<string>();
        var kinds = changes.Raised.Select(alert => alert.Diagnostic.Kind);
        if (!changes.Raised.IsEmpty) parts.Add(FormatNames(kinds.Select(kind => kind.EscalationTitle ?? kind.Name)));
        if (!changes.Resolved.IsEmpty)
            parts.Add($"{FormatNames(changes.Resolved.Select(diagnostic => diagnostic.Name))}: resolved");
        return string.Join("; ", parts);
    }

    private static string FormatNames(IEnumerable<string> kinds) =>
        SentenceFormatter.JoinFirst([.. kinds.Distinct().Select(kind => kind.Replace('-', ' '))], MaxNamed);

    private static string FormatRaised(IGrouping<Diagnostic, Alert> alerts)
    {
        var diagnostic = alerts.Key;
        var isPart = alerts.Count() < diagnostic.Items.Distinct().Count();
        var added = isPart ? $" New: {SentenceFormatter.JoinFirst([.. alerts.Select(alert => alert.About)])}." : "";
        // Only the description is shortened: part of a command could do something else when pasted.
        var remedy = PlainText.ToPrintable(ContainerEnvironment.ToHostCommands($" {diagnostic.Remedy}."));
        if (Encoding.UTF8.GetByteCount(remedy) > MaxRemedyBytes)
            remedy = ContainerEnvironment.ToHostCommands(" `weightswarm status --wide` shows the remedy.");
        return SanitiseLine($"{diagnostic.Text}.{added}", MaxLineBytes - Encoding.UTF8.GetByteCount(remedy)) + remedy;
    }

    private static string FormatResolved(IGrouping<string, ProblemNotification> resolved) => resolved.Count() == 1
        ? $"Resolved: {resolved.Single().Text}."
        : $"Resolved for {SentenceFormatter.JoinFirst([.. resolved.Select(diagnostic => diagnostic.About)])}: " +
            $"{resolved.Key.Replace('-', ' ')}.";

    /// <summary>Reduces untrusted text to one line, so that it cannot end a header or start a paragraph.</summary>
    private static string SanitiseLine(string text, int maxBytes = MaxLineBytes)
    {
        var line = PlainText.ToPrintable(text);
        return Encoding.UTF8.GetByteCount(line) <= maxBytes ? line : $"{Truncate(line, maxBytes - "…"u8.Length)}…";
    }
}
