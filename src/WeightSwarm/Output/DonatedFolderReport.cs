using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints donated folders for <c>donate</c>, <c>donations</c> and <c>status</c>.</summary>
internal static class DonatedFolderReport
{
    /// <summary>Prints the donated folders, the replicas being handed over before deletion, and the trash.</summary>
    public static void Print(string command, CliSession session, DonationsReply reply) => session.Print(
        command,
        json =>
        {
            WriteFields(json, reply.Donations);
            NodeDrainReport.WriteFields(json, reply.Releases, reply.Trash);
            json.WriteStrings("warnings", reply.Warnings);
            if (reply.Advice.Count > 0) json.WriteStrings("advice", reply.Advice);
        },
        text =>
        {
            WriteText(text, reply.Donations);
            NodeDrainReport.WriteText(text, reply.Releases, reply.Trash, session.Terminal.Clock.GetUtcNow());
            foreach (var warning in reply.Warnings) text.Field("Warning", warning);
            text.Notes(reply.Advice.Concat(reply.Notes));
        });

    public static void WriteFields(Utf8JsonWriter writer, IEnumerable<DonationInfo> donations) =>
        writer.WriteObjects("donations", donations, (item, donation) =>
        {
            item.WriteString("path", donation.Path);
            item.WriteNumber("quota_bytes", donation.QuotaBytes);
            item.WriteNumber("reserve_bytes", donation.ReserveBytes);
            item.WriteNumber("used_bytes", donation.UsedBytes);
            item.WriteNumber("volume_free_bytes", donation.VolumeFreeBytes);
            item.WriteString("state", donation.State);
            item.WriteOptional("reason", donation.Reason);
            item.WriteNumber("slices_held", donation.SlicesHeld);
            item.WriteNumber("bytes_held", donation.BytesHeld);
            item.WriteNumber("slices_cached", donation.SlicesCached);
            item.WriteNumber("cached_bytes", donation.CachedBytes);
            item.WriteNumber("slices_in_trash", donation.SlicesTrash);
            item.WriteNumber("trash_bytes", donation.TrashBytes);
            item.WriteTime("deadline", donation.DeadlineMs);
        });

    public static void WriteText(TextOutput text, IReadOnlyCollection<DonationInfo> donations)
    {
        if (donations.Count == 0)
        {
            text.Line("No disk space donated yet. To donate some: `weightswarm donate SIZE`");
            return;
        }
        var table = new Table(
            "FOLDER", ">GIVEN", ">USED", "?>PARTS", "?>TRASH", "?>STAYS FREE", "?>DISK FREE", "STATE");
        foreach (var donation in donations)
        {
            table.Add(
                donation.Path, ByteSize.FormatCompact(donation.QuotaBytes), ByteSize.FormatCompact(donation.UsedBytes),
                TableCell.FromNumber(donation.SlicesHeld), ByteSize.FormatCompact(donation.TrashBytes),
                ByteSize.FormatCompact(donation.ReserveBytes), ByteSize.FormatCompact(donation.VolumeFreeBytes),
                donation.Reason.Length == 0 ? donation.State : $"{donation.State}: {donation.Reason}");
        }
        text.Table(table);
        if (donations.Sum(donation => (long)donation.CachedBytes) is > 0 and var cached)
            text.Field("Cached",
                $"{ByteSize.Format(cached)} fetched on demand for programs that load models; not counted as copies");
    }
}
