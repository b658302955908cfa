using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Follow;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Text output of <c>follow</c>.</summary>
internal static class FollowReport
{
    private const int MaxShown = 10;

    public static void Write(TextOutput text, FollowReply reply)
    {
        if (reply.Rules.Count == 0) text.Line("Nothing is followed. To preserve a lab: `weightswarm follow ORG`");
        foreach (var rule in reply.Rules)
        {
            if (!ReferenceEquals(rule, reply.Rules[0])) text.Line();
            var source = rule.SiteKey.Length > 0 ? rule.Source : $"{rule.Source} on {rule.Hub}";
            text.Hanging("", $"{source} ({FollowFormatter.FormatOptions(rule)})");
            WriteModels(text, rule, reply.Preview is null ? MaxShown / reply.Rules.Count : int.MaxValue);
            text.Hanging("", reply.Preview is { } preview
                ? FollowFormatter.FormatPreview(rule, preview) : FollowFormatter.FormatProgress(rule, text.Now));
            if (rule.Problem.Length > 0) text.Hanging("Problem: ", rule.Problem);
        }
        text.Notes(reply.Notes);
    }

    private static void WriteModels(TextOutput text, FollowRuleInfo rule, int maxShown)
    {
        var models = rule.Models.OrderBy(model => model.GetState() == FollowStatus.Preserved)
            .ThenBy(model => model.GetState() != FollowStatus.Queued)
            .ThenBy(model => model.GetState() == FollowStatus.Preserved && model.Reason.Length == 0);
        var (table, shown) = (new Table("MODEL", ">SIZE", "STATE"), text.GetShownCount(rule.Models.Count, maxShown));
        foreach (var (model, state) in models.Take(shown).Select(one => (one, FollowFormatter.FormatState(one))))
            table.Add(model.Name, model.Bytes == 0 ? "-" : ByteSize.FormatCompact(model.Bytes), state);
        if (shown > 0) text.Table(table);
        if (shown < rule.Models.Count) text.Line($"--wide lists all {rule.Models.Count} repositories.");
    }
}
