using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class DonatedFolderReplyMapper
{
    public static DonationInfo Map(
        DonatedFolderStatus status, ReplicaTable replica, IEnumerable<CachedSliceLruOrder> cache)
    {
        var info = Map(status);
        var (held, heldBytes, trash, trashBytes) = replica.CountSlices(status.Donation.Id);
        var cached = cache.SelectMany(marks => ListCachedSizes(marks, status.Donation.Id, replica)).ToList();
        (info.SlicesCached, info.CachedBytes) = ((uint)cached.Count, (ulong)cached.Sum());
        // A slice may have arrived between the two counts.
        info.SlicesHeld = (uint)Math.Max(0, held - cached.Count);
        info.BytesHeld = (ulong)Math.Max(0, heldBytes - cached.Sum());
        (info.SlicesTrash, info.TrashBytes) = ((uint)trash, (ulong)trashBytes);
        return info;
    }

    private static IEnumerable<long> ListCachedSizes(CachedSliceLruOrder marks, Guid donation, ReplicaTable table) =>
        table.Models.GetValueOrDefault(marks.Model) is not { } replica ? [] : replica.Held.Slices
            .Where(slice => marks.LastReads.ContainsKey(slice) && replica.GetFolder(slice).Donation == donation)
            .Select(replica.Entry.GetSliceBytes);

    private static DonationInfo Map(DonatedFolderStatus status) => new()
    {
        Path = status.Donation.Path,
        QuotaBytes = (ulong)status.Donation.QuotaBytes,
        ReserveBytes = (ulong)status.Donation.ReserveBytes,
        UsedBytes = (ulong)status.UsedBytes,
        VolumeFreeBytes = (ulong)status.VolumeFreeBytes,
        State = status.State switch
        {
            DonatedFolderState.Present => "present",
            DonatedFolderState.Away => "away",
            DonatedFolderState.Draining => "draining",
            _ => "returning",
        },
        Reason = status.Reason,
        DeadlineMs = (ulong)(status.Donation.DeadlineMs ?? 0),
    };

    public static CommandException ToError(DonateResult result) => result.Outcome switch
    {
        DonateOutcome.NotFound => new CommandException(CommandExitCode.NotFound, "no-such-donation", result.Message),
        DonateOutcome.BadPath => new CommandException(CommandExitCode.Usage, "bad-path", result.Message),
        DonateOutcome.TooLargeForVolume => new CommandException(CommandExitCode.NoSpace, "too-large", result.Message),
        DonateOutcome.SmallerThanContents => new CommandException(CommandExitCode.Refused, "too-small", result.Message),
        DonateOutcome.NotOnVolume => new CommandException(CommandExitCode.Refused, "not-on-volume", result.Message),
        DonateOutcome.NotWritable or DonateOutcome.Unavailable =>
            new CommandException(CommandExitCode.Failure, "not-writable", result.Message),
        _ => new CommandException(CommandExitCode.Refused, "refused", result.Message),
    };
}
