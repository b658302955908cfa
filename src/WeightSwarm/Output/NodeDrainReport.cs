using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Prints the replicas waiting to move to other nodes and the data waiting in the trash, for the <c>drain</c> and
/// <c>donations</c> commands.
/// </summary>
internal static class NodeDrainReport
{
    public static void WriteText(
        TextOutput text, IReadOnlyCollection<ReleaseInfo> releases, IReadOnlyCollection<TrashInfo> trash)
    {
        if (releases.Count > 0) text.Line();
        if (releases.Count > 0) text.Table(BuildTable(text, releases));
        if (trash.Count == 0) return;
        text.Line();
        var table = new Table("TRASH OF", "+>PARTS", ">SIZE", "+WHY", "COPIES ELSEWHERE", "DELETED");
        foreach (var item in trash)
            table.Add(
                FormatName(item.Model, item.Revision), TableCell.FromNumber(item.Slices),
                ByteSize.FormatCompact(item.Bytes), item.Reason,
                item.Unproven > 0 ? $"{item.FewestCopies} known, not proven" : $"{item.FewestCopies} proven",
                FormatTimeUntil(item.EmptiedMs, text.Now));
        text.Table(table);
    }

    public static void WriteDrain(TextOutput text, DrainReply reply)
    {
        text.Line(!reply.Draining ? "Not draining."
            : reply.SlicesLeft == 0 ? "Drained: this node no longer stores any data for the network."
            : $"Draining: {Plural.Format(reply.SlicesLeft, "part")} ({ByteSize.FormatCompact(reply.BytesLeft)}) left " +
                "to hand over.");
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

    private static Table BuildTable(TextOutput text, IEnumerable<ReleaseInfo> releases)
    {
        var table = new Table(
            text.IsTerminal ? "HANDING OVER" : "GIVING UP", "+PARTS", ">SIZE", "+WHY", "ELSEWHERE", "+PHASE", "NOW");
        foreach (var release in releases)
            table.Add(
                FormatName(release.Model, release.Revision),
                DisplayFormatter.FormatSliceRange(release.FirstSlice, release.LastSlice),
                ByteSize.FormatCompact(release.Bytes), release.Reason, $"{release.Copies} of {release.Needed}",
                release.Phase, release.WaitsFor);
        return table;
    }

    private static string FormatName(string model, string revision) =>
        revision.Length == 0 ? DisplayFormatter.Abbreviate(model) : $"{model}@{DisplayFormatter.Abbreviate(revision)}";

    private static string FormatTimeUntil(ulong unixMs, DateTimeOffset now)
    {
        var span = DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs) - now;
        return span <= TimeSpan.Zero ? "now" : $"in {DurationFormatter.Format(span)}";
    }
}
