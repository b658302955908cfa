using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints donated folders for <c>donate</c>, <c>donations</c> and <c>status</c>.</summary>
internal static class DonationSummary
{
    /// <summary>Prints the donated folders, the replicas being handed over before deletion, and the trash.</summary>
    public static void Write(TextOutput text, DonationsReply reply)
    {
        WriteText(text, reply.Donations);
        NodeDrainReport.WriteText(text, reply.Releases, reply.Trash);
        foreach (var warning in reply.Warnings) text.Field("Warning", warning);
        text.Notes(reply.Advice.Concat(reply.Notes));
    }

    public static void WriteText(TextOutput text, IReadOnlyCollection<DonationInfo> donations)
    {
        if (donations.Count == 0)
        {
            text.Line("No disk space donated yet. To donate some: `weightswarm donate SIZE`");
            return;
        }
        var table = new Table(
            "FOLDER", text.IsTerminal ? ">DONATED" : ">GIVEN", ">USED", "+>PARTS", "+>TRASH",
            "+>STAYS FREE", "?>DISK FREE", "STATE");
        foreach (var donation in donations)
        {
            var isEmptying = donation.GetState() is DonationState.Returning or DonationState.Draining;
            var state = isEmptying && !text.ShowsDetails ? "handing over" : donation.State;
            table.Add(
                donation.Path, ByteSize.FormatCompact(donation.QuotaBytes), ByteSize.FormatCompact(donation.UsedBytes),
                TableCell.FromNumber(donation.SlicesHeld), ByteSize.FormatCompact(donation.TrashBytes),
                ByteSize.FormatCompact(donation.ReserveBytes), ByteSize.FormatCompact(donation.VolumeFreeBytes),
                donation.Reason.Length == 0 ? state : $"{state}: {donation.Reason}");
        }
        text.Table(table);
    }
}
