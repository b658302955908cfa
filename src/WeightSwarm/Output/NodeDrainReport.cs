using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Prints the replicas waiting to move to other nodes and the data waiting in the trash, for the <c>drain</c> and
/// <c>donations</c> commands.
/// </summary>
internal static class NodeDrainReport
{
    public static void WriteFields(
        Utf8JsonWriter writer, IEnumerable<ReleaseInfo> releases, IEnumerable<TrashInfo> trash)
    {
        writer.WriteObjects("releases", releases, WriteRelease);
        writer.WriteObjects("trash", trash, WriteTrash);
    }

    public static void WriteText(
        TextOutput text, IReadOnlyCollection<ReleaseInfo> releases, IReadOnlyCollection<TrashInfo> trash,
        DateTimeOffset now)
    {
        if (releases.Count > 0) text.Line();
        if (releases.Count > 0) text.Table(BuildTable(releases));
        if (trash.Count == 0) return;
        text.Line();
        var table = new Table("TRASH OF", ">?PARTS", ">SIZE", "?WHY", "COPIES ELSEWHERE", "DELETED");
        foreach (var item in trash)
            table.Add(
                FormatName(item.Model, item.Revision), TableCell.FromNumber(item.Slices),
                ByteSize.FormatCompact(item.Bytes), item.Reason,
                item.Unproven > 0 ? $"{item.FewestCopies} known, not proven" : $"{item.FewestCopies} proven",
                FormatTimeUntil(item.EmptiedMs, now));
        text.Table(table);
    }

    public static void WriteDrain(Utf8JsonWriter writer, DrainReply reply)
    {
        writer.WriteBoolean("draining", reply.Draining);
        writer.WriteTime("since", reply.SinceMs);
        writer.WriteTime("deadline", reply.DeadlineMs);
        writer.WriteNumber("slices_left", reply.SlicesLeft);
        writer.WriteNumber("bytes_left", reply.BytesLeft);
        writer.WriteNumber("slices_in_place", reply.SlicesInPlace);
        writer.WriteNumber("slices_back", reply.SlicesBack);
        if (reply.Advice.Count > 0) writer.WriteStrings("advice", reply.Advice);
        DonatedFolderReport.WriteFields(writer, reply.Donations);
        WriteFields(writer, reply.Releases, reply.Trash);
    }

    public static void WriteDrain(TextOutput text, DrainReply reply, DateTimeOffset now)
    {
        text.Line(!reply.Draining ? "Not draining."
            : reply.SlicesLeft == 0 ? "Drained: this node no longer stores any data for the network."
            : $"Draining: {Plural.Format(reply.SlicesLeft, "part")} ({ByteSize.FormatCompact(reply.BytesLeft)}) left " +
                "to hand over.");
        if (reply.SlicesBack > 0)
            text.Line($"Recovered {Plural.Format(reply.SlicesBack, "part")} from the trash; the network counts these " +
                "copies again.");
        if (reply.DeadlineMs > 0)
            text.Line($"Deadline {FormatTimeUntil(reply.DeadlineMs, now)}: data is then deleted even if other nodes " +
                "have not copied it.");
        if (reply is { Draining: true, SlicesInPlace: > 0 })
            text.Line($"Your own files ({Plural.Format(reply.SlicesInPlace, "part")}) are kept and remain shared.");
        if (reply.Draining) text.Notes(reply.Advice);
        text.Line();
        DonatedFolderReport.WriteText(text, reply.Donations);
        WriteText(text, reply.Releases, reply.Trash, now);
    }

    private static Table BuildTable(IEnumerable<ReleaseInfo> releases)
    {
        var table = new Table("GIVING UP", "?PARTS", ">SIZE", "?WHY", "ELSEWHERE", "?PHASE", "NOW");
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

    private static void WriteRelease(Utf8JsonWriter writer, ReleaseInfo release)
    {
        writer.WriteString("model", release.Model);
        writer.WriteOptional("revision", release.Revision);
        writer.WriteNumber("first_slice", release.FirstSlice);
        writer.WriteNumber("last_slice", release.LastSlice);
        writer.WriteNumber("bytes", release.Bytes);
        writer.WriteString("reason", release.Reason);
        writer.WriteString("phase", release.Phase);
        writer.WriteNumber("copies_elsewhere", release.Copies);
        writer.WriteNumber("copies_needed", release.Needed);
        writer.WriteNumber("due_in_ms", release.DueInMs);
        writer.WriteString("waits_for", release.WaitsFor);
    }

    private static void WriteTrash(Utf8JsonWriter writer, TrashInfo trash)
    {
        writer.WriteString("model", trash.Model);
        writer.WriteOptional("revision", trash.Revision);
        writer.WriteString("folder", trash.Folder);
        writer.WriteNumber("slices", trash.Slices);
        writer.WriteNumber("bytes", trash.Bytes);
        writer.WriteString("reason", trash.Reason);
        writer.WriteNumber("unproven", trash.Unproven);
        writer.WriteNumber("fewest_copies_elsewhere", trash.FewestCopies);
        writer.WriteTime("deleted_at", trash.EmptiedMs);
    }
}
