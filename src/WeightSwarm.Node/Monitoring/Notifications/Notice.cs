using System.Globalization;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>A notification. Immutable.</summary>
/// <param name="Title">A one-line summary, short enough for a phone's lock screen.</param>
/// <param name="Body">Each alert with its remedy.</param>
/// <param name="News">The changes being reported; empty for a test or a heartbeat.</param>
internal sealed record Notice(string Title, string Body, News News)
{
    private const int MaxNamed = 3, MaxItems = 10, LongestItem = 1000;

    /// <summary>Title and body.</summary>
    public string Text => $"{Title}\n\n{Body}";

    /// <summary>The highest severity among the new alerts, "danger" or "attention"; empty if there are none.</summary>
    public string Gravity => News.Begun.IsEmpty ? "" : TroubleWords.Of(News.Begun.Max(m => m.Trouble.Kind.Gravity));

    /// <summary>Creates a notification for a non-empty set of changes on the named machine.</summary>
    public static Notice Of(News news, string machine)
    {
        var body = new StringBuilder();
        var begun = news.Begun.GroupBy(matter => matter.Trouble).ToList();
        foreach (var item in begun.Take(MaxItems).Select(ItemOf).Concat(news.Over.GroupBy(t => t.Name).Select(OverOf)))
            body.Append(Line(item)).Append("\n\n");
        var others = news.Others + Math.Max(0, begun.Count - MaxItems);
        if (others > 0)
            body.Append(
                Line($"{Plural.Format(others, "other problem")} may need your attention: `weightswarm status`."));
        return new Notice(Line($"WeightSwarm on {machine}: {Subject(news)}"), body.ToString().TrimEnd(), news);
    }

    /// <summary>Creates a test notification.</summary>
    public static Notice Test(string machine) => new(
        $"WeightSwarm on {machine}: test message", "You will be notified here when something needs your attention.",
        new News([], [], 0));

    /// <summary>Creates a heartbeat notification.</summary>
    public static Notice Life(string machine) => new(
        $"WeightSwarm on {machine}: running",
        "This heartbeat is sent every few minutes. If it stops, the node is down.", new News([], [], 0));

    private static string Subject(News news)
    {
        if (news.Begun.IsEmpty && news.Others == 0) return "all problems resolved";
        var parts = new List<string>();
        if (!news.Begun.IsEmpty) parts.Add(Names(news.Begun.Select(matter => matter.Trouble.Kind.Name)));
        if (!news.Over.IsEmpty) parts.Add($"{Names(news.Over.Select(trouble => trouble.Name))}: resolved");
        return string.Join("; ", parts);
    }

    /// <summary>Formats problem names, such as "disk full, donation away and 2 more".</summary>
    private static string Names(IEnumerable<string> kinds) =>
        Sentence.Some([.. kinds.Distinct().Select(kind => kind.Replace('-', ' '))], MaxNamed);

    private static string ItemOf(IGrouping<Trouble, Matter> matters)
    {
        var trouble = matters.Key;
        var isPart = matters.Count() < trouble.Things.Distinct().Count();
        var added = isPart ? $" New: {Sentence.Some([.. matters.Select(matter => matter.About)])}." : "";
        return $"{trouble.Text}.{added} {trouble.Remedy}.";
    }

    private static string OverOf(IGrouping<string, ToldTrouble> over) => over.Count() == 1
        ? $"Resolved: {over.Single().Text}."
        : $"Resolved for {Sentence.Some([.. over.Select(trouble => trouble.About)])}: {over.Key.Replace('-', ' ')}.";

    /// <summary>
    /// Sanitises text to one line. It may come from other machines, and must not end a header or start a paragraph.
    /// </summary>
    private static string Line(string text)
    {
        var line = string.Concat(text.Select(c => IsPlain(c) ? c : '\uFFFD'));
        return line.Length <= LongestItem ? line : $"{line[..LongestItem]}…";
    }

    private static bool IsPlain(char c) => char.GetUnicodeCategory(c) is not (UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
