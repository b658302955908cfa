using System.Globalization;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>One message. Immutable.</summary>
/// <param name="Title">What is wrong, in one line that a locked phone shows whole.</param>
/// <param name="Body">Each matter with what mends it.</param>
/// <param name="News">What it tells of; of a test and a sign of life nothing.</param>
internal sealed record Notice(string Title, string Body, News News)
{
    private const int MaxNamed = 3, MaxItems = 10, LongestItem = 1000;

    /// <summary>Title and body.</summary>
    public string Text => $"{Title}\n\n{Body}";

    /// <summary>The gravest of what began: danger or attention; empty when nothing did.</summary>
    public string Gravity => News.Begun.IsEmpty ? "" : TroubleWords.Of(News.Begun.Max(m => m.Trouble.Kind.Gravity));

    /// <summary>Of what is new.</summary>
    /// <param name="news">At least one matter.</param>
    /// <param name="machine">How the machine is called.</param>
    public static Notice Of(News news, string machine)
    {
        var body = new StringBuilder();
        var begun = news.Begun.GroupBy(matter => matter.Trouble).ToList();
        foreach (var item in begun.Take(MaxItems).Select(ItemOf).Concat(news.Over.GroupBy(t => t.Name).Select(OverOf)))
            body.Append(Line(item)).Append("\n\n");
        var others = news.Others + Math.Max(0, begun.Count - MaxItems);
        if (others > 0)
            body.Append(Line($"{Plural.Format(others, "other thing")} may need you: `weightswarm status`."));
        return new Notice(Line($"WeightSwarm on {machine}: {Subject(news)}"), body.ToString().TrimEnd(), news);
    }

    /// <summary>That messages arrive.</summary>
    public static Notice Test(string machine) => new(
        $"WeightSwarm on {machine}: a test", "You will be told here when something needs you.", new News([], [], 0));

    /// <summary>That the node runs.</summary>
    public static Notice Life(string machine) => new(
        $"WeightSwarm on {machine}: it runs", "This comes every few minutes. When it stays away, the node is down.",
        new News([], [], 0));

    private static string Subject(News news)
    {
        if (news.Begun.IsEmpty && news.Others == 0) return "all is well again";
        var parts = new List<string>();
        if (!news.Begun.IsEmpty) parts.Add(Names(news.Begun.Select(matter => matter.Trouble.Kind.Name)));
        if (!news.Over.IsEmpty) parts.Add($"{Names(news.Over.Select(trouble => trouble.Name))}: over");
        return string.Join("; ", parts);
    }

    /// <summary>"disk full, donation away and 2 more".</summary>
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
        ? $"It is over: {over.Single().Text}."
        : $"It is over for {Sentence.Some([.. over.Select(trouble => trouble.About)])}: {over.Key.Replace('-', ' ')}.";

    /// <summary>One line: reasons come from other machines, and must not end a header or begin a paragraph.</summary>
    private static string Line(string text)
    {
        var line = string.Concat(text.Select(c => IsPlain(c) ? c : '\uFFFD'));
        return line.Length <= LongestItem ? line : $"{line[..LongestItem]}…";
    }

    private static bool IsPlain(char c) => char.GetUnicodeCategory(c) is not (UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
