using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>why MODEL</c>: shows where each model part is, which copies count, and the next action.</summary>
internal static class WhyCommand
{
    private static readonly int[] _limits = [12, 8, 5, 3, 2, 1];

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var command = new Command(
            "why", "Explain how a model's copies are counted; show where they are and what happens next") { model };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.WhyAsync(
                new() { Model = parsed.GetRequiredValue(model) }, daemon.Unary()),
            WriteText);
    }

    internal static void WriteText(TextOutput text, WhyReply reply) => text.WriteFitting(
    [
        output => Write(output, reply, limit: null),
        .. _limits.Select(limit => (Action<TextOutput>)(output => Write(output, reply, limit))),
    ]);

    /// <summary>Writes every run of parts or, with a limit, a summary whose lists have at most that length.</summary>
    private static void Write(TextOutput text, WhyReply reply, int? limit)
    {
        var model = reply.Model;
        text.Line($"{model.GetLabel(DisplayFormatter.Abbreviate(model.Revision))}: the target is "
            + Plural.Format(model.TargetCopies, "copy", "copies")
            + (model.Slices == 1 ? "" : $" of each of its {model.Slices} parts"));
        if (reply.Origin.Length > 0) text.Line($"{$"origin {model.Origin}".TrimEnd()}: {reply.Origin}");
        if (model.Arriving is { } arrival) text.Line(ModelStatusText.FormatArrival(arrival));
        if (reply.FilesNotArrived is { Count: > 0 } files)
            text.Line($"files that have not arrived: {SentenceFormatter.JoinFirst(files, limit ?? files.Count)}");
        foreach (var warning in model.Warnings.TakeLast(model.AlsoCovers.Count)) text.Line($"Warning: {warning}.");
        if (limit is null) WriteRuns(text, reply);
        else WriteSummary(text, reply, limit.Value);
        if (reply.CommitNotes.Count > 0) text.Line();
        WriteFirst(text, reply.CommitNotes, limit, "commit", note => text.Line($"{note}."));
        WriteVerdict(text, reply);
        if (limit is not null) text.Line("(--wide shows each part)");
    }

    private static void WriteRuns(TextOutput text, WhyReply reply)
    {
        foreach (var (first, last) in GroupRuns(reply.Slices))
        {
            text.Line();
            var parts = first.Slice == 0 && last + 1 == reply.Model.Slices
                ? "All parts" : DisplayFormatter.FormatSliceRange(first.Slice, last);
            text.Line($"{parts}: {FormatCopies(first)}");
            foreach (var copy in first.Copies)
                text.Hanging(
                    $"  {DisplayFormatter.Abbreviate(copy.NodeId)}   ",
                    copy.NodeName.Length == 0 ? FormatVerdict(copy)
                    : text.IsTerminal ? $"{copy.NodeName}: {FormatVerdict(copy)}"
                    : $"{FormatVerdict(copy)}   {copy.NodeName}");
            text.Hanging("  next: ", FormatNextStep(first));
        }
    }

    /// <summary>Counts the parts by copies, by node and by next step. Each list starts with the worst.</summary>
    private static void WriteSummary(TextOutput text, WhyReply reply, int limit)
    {
        var slices = reply.Slices;
        var worstFirst = slices.OrderBy(slice => (slice.Durable, slice.Online, slice.Claims)).ToList();
        text.Line();
        WriteFirst(
            text, [.. worstFirst.CountBy(FormatCopies)], limit, "group",
            same => text.Line($"{FormatCount(same.Value)}: {same.Key}"));

        var nodes = slices.SelectMany(slice => slice.Copies).GroupBy(copy => copy.NodeId)
            .OrderBy(node => node.All(copy => copy.Counted)).ThenByDescending(node => node.Count()).ToList();
        if (nodes.Count > 0) text.Line();
        WriteFirst(text, nodes, limit, "node", node => text.Hanging(
            $"  {DisplayFormatter.Abbreviate(node.Key)}   ",
            (node.First().NodeName is { Length: > 0 } name ? $"{name}: " : "") + string.Join(
                "; ", node.GroupBy(FormatKind).Select(same => $"{same.Key} ({FormatCount(same.Count())})"
                    + (same.First().Reason is { Length: > 0 } reason ? $": {reason}" : "")))));

        text.Line();
        WriteFirst(
            text, [.. worstFirst.CountBy(FormatNextStep)], (limit + 2) / 3, "step",
            same => text.Line($"Next for {FormatCount(same.Value)}: {same.Key}"));

        string FormatCount(int parts) => parts == slices.Count ? "all parts" : Plural.Format(parts, "part");
    }

    private static void WriteFirst<T>(TextOutput text, IReadOnlyList<T> items, int? limit, string noun, Action<T> write)
    {
        foreach (var item in items.Take(limit ?? items.Count)) write(item);
        if (items.Count > limit) text.Line($"And {Plural.Format(items.Count - limit.Value, $"more {noun}")}.");
    }

    private static void WriteVerdict(TextOutput text, WhyReply reply)
    {
        var (obstacle, remedy) = (reply.Verdict?.Obstacle ?? "", reply.Verdict?.Remedy ?? "");
        if (obstacle.Length + remedy.Length > 0) text.Line();
        if (obstacle.Length > 0) text.Line($"{ModelStatusText.DescribeMissingCopies(obstacle)}.");
        if (remedy.Length > 0) text.Line($"{remedy}.");
    }

    /// <summary>Returns the first item and last index of each run of model slices with the same status.</summary>
    private static IEnumerable<(WhySlice First, uint Last)> GroupRuns(IEnumerable<WhySlice> slices)
    {
        WhySlice? first = null;
        var last = 0u;
        foreach (var slice in slices)
        {
            if (first is not null && slice.Slice == last + 1 && EqualsExceptIndex(first, slice))
            {
                last = slice.Slice;
                continue;
            }
            if (first is not null) yield return (first, last);
            (first, last) = (slice, slice.Slice);
        }
        if (first is not null) yield return (first, last);
    }

    private static bool EqualsExceptIndex(WhySlice one, WhySlice other) =>
        new WhySlice(other) { Slice = one.Slice }.Equals(one);

    /// <summary>Formats a slice's status: "2 copies, 1 audited, 2 online; 1 in progress; 1 more wanted".</summary>
    private static string FormatCopies(WhySlice slice)
    {
        var copies = slice.Durable == 1 ? "1 copy" : $"{slice.Durable} copies";
        var known = slice.Durable == 0 ? "" : $", {slice.Verified} audited, {slice.Online} online";
        return copies + known + (slice.Claims > 0 ? $"; {slice.Claims} in progress" : "")
            + (slice.Need > 0 ? $"; {slice.Need} more needed" : "");
    }

    private static string FormatNextStep(WhySlice slice) => GetOwnStep(slice) switch
    {
        ("take", var reason) => $"this node will make a copy: {reason}",
        ("fetch", var reason) => $"this node is making a copy: {reason}",
        ("cancel", var reason) => $"this node will stop copying: {reason}",
        ("wait", var reason) => $"this node is waiting: {reason}",
        ("blocked", var reason) => $"this node cannot make a copy: {reason}",
        _ => slice.Next,
    };

    private static (string Action, string Reason)? GetOwnStep(WhySlice slice) =>
        slice.OwnAction.Length > 0 ? (slice.OwnAction, slice.OwnReason) : null;

    private static string FormatVerdict(WhyCopy copy) =>
        copy.Reason.Length == 0 ? FormatKind(copy) : $"{FormatKind(copy)}: {copy.Reason}";

    private static string FormatKind(WhyCopy copy) =>
        copy.Claim ? "downloading" : copy.Counted ? "counts" : "does not count";
}
