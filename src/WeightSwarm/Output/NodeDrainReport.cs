using WeightSwarm.Core.Content.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Prints the replicas waiting to move to other nodes and the data waiting in the trash, for the <c>drain</c> and
/// <c>donations</c> commands.
/// </summary>
internal static class NodeDrainReport
{
    // The rows of each table on a terminal without --wide.
    private const int MaxRows = 10;

    public static void WriteText(
        TextOutput text, IReadOnlyCollection<ReleaseInfo> releases, IReadOnlyCollection<TrashInfo> trash)
    {
        // A shortened table keeps the rows with the fewest copies elsewhere.
        WriteTable(text, releases, release => release.Copies, release => release.Bytes, rows => BuildTable(text, rows));
        WriteTable(
            text, trash, item => item.Unproven > 0 ? 0 : item.FewestCopies, item => item.Bytes,
            rows => BuildTable(text, rows));
    }

    public static void WriteDrain(TextOutput text, DrainReply reply)
    {
        text.Line(!reply.Draining ? "Not draining."
            : reply.SlicesLeft == 0 ? "Drained: this node no longer stores any data for the network."
            : $"Draining: {Plural.Format(reply.SlicesLeft, "part")} ({ByteSize.FormatCompact(reply.BytesLeft)}) left " +
                "to hand over.");
        if (reply is { Draining: true, SlicesLeft: 0 }) text.Line("To quit the network: weightswarm network leave");
        if (reply.SlicesBack > 0)
            text.Line($"Recovered {Plural.Format(reply.SlicesBack, "part")} from the trash; the network counts these " +
                "copies again.");
        if (reply.DeadlineMs > 0)
            text.Line($"Deadline {FormatTimeUntil(reply.DeadlineMs, text.Now)}: data is then deleted even if other " +
                "nodes have not copied it.");
        if (reply is { Draining: true, SlicesInPlace: > 0 })
            text.Line($"Your own files ({Plural.Format(reply.SlicesInPlace, "part")}) are kept and remain shared.");
        if (reply.Draining) text.Notes(reply.Advice);
        text.Line();
        DonationSummary.WriteText(text, reply.Donations);
        WriteText(text, reply.Releases, reply.Trash);
    }

    private static void WriteTable<T>(
        TextOutput text, IReadOnlyCollection<T> items, Func<T, uint> getCopies, Func<T, ulong> getBytes,
        Func<IEnumerable<T>, Table> build)
    {
        if (items.Count == 0) return;
        var shown = text.GetShownCount(items.Count, MaxRows);
        var rows = shown < items.Count ? [.. items.OrderBy(getCopies)] : items;
        text.Line();
        text.Table(build(rows.Take(shown)));
        if (shown == items.Count) return;
        var size = ByteSize.FormatCompact(rows.Skip(shown).Sum(item => (decimal)getBytes(item)));
        text.Line($"And {items.Count - shown} more ({size}); `weightswarm donations --wide` lists all.");
    }

    private static Table BuildTable(TextOutput text, IEnumerable<TrashInfo> trash)
    {
        var table = new Table("TRASH OF", "+>PARTS", ">SIZE", "+WHY", "COPIES ELSEWHERE", "DELETED");
        foreach (var item in trash)
            table.Add(
                FormatName(item.Model, item.Selection, item.Revision), TableCell.FromNumber(item.Slices),
                ByteSize.FormatCompact(item.Bytes), item.Reason,
                item.Unproven > 0 ? $"{item.FewestCopies} known, not proven" : $"{item.FewestCopies} proven",
                FormatTimeUntil(item.EmptiedMs, text.Now));
        return table;
    }

    private static Table BuildTable(TextOutput text, IEnumerable<ReleaseInfo> releases)
    {
        var table = new Table(
            text.IsTerminal ? "HANDING OVER" : "GIVING UP", "+PARTS", ">SIZE", "+WHY", "ELSEWHERE", "+PHASE", "NOW");
        foreach (var release in releases)
            table.Add(
                FormatName(release.Model, release.Selection, release.Revision),
                DisplayFormatter.FormatSliceRange(release.FirstSlice, release.LastSlice),
                ByteSize.FormatCompact(release.Bytes), release.Reason, $"{release.Copies} of {release.Needed}",
                release.Phase, release.WaitsFor);
        return table;
    }

    private static string FormatName(string model, string selection, string revision) => revision.Length == 0
        ? DisplayFormatter.Abbreviate(model)
        : ModelLabels.Format(model, selection, DisplayFormatter.Abbreviate(revision));

    private static string FormatTimeUntil(ulong unixMs, DateTimeOffset now)
    {
        var span = DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs) - now;
        return span <= TimeSpan.Zero ? "now" : $"in {DurationFormatter.Format(span)}";
    }
}
