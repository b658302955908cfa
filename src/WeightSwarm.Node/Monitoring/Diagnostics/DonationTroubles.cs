using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Donated folders that cannot be used as they should be, and what their owner takes back.</summary>
internal sealed class DonationTroubles(DonationLedger ledger, NodeStore store) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. ledger.Look().Select(Of).OfType<Trouble>(), .. Draining()]);

    private IEnumerable<Trouble> Draining()
    {
        if (store.Drain.Get() is { } order)
            yield return new Trouble(
                TroubleKinds.Draining, "", "This node drains and takes nothing new",
                "`weightswarm drain show` says how far it is, and `weightswarm drain cancel` ends it")
            {
                SinceMs = order.SinceMs,
            };
    }

    private static Trouble? Of(DonationStatus status) => status.Fault is { } fault
        ? Of(status, fault) : status.State == DonationState.Present ? Full(status) ?? CheckBacklog(status) : null;

    private static Trouble? CheckBacklog(DonationStatus status)
    {
        const long Megabyte = 1_000_000;
        if (status.MetadataBacklogBytes <= status.MetadataRoomBytes) return null;
        var path = status.Donation.Path;
        var needed = status.UsedBytes + status.ReservedBytes + status.MetadataBacklogBytes;
        return new Trouble(
            TroubleKinds.DiskFull, path,
            $"The donation {path} has no room for {ByteSize.Format(status.MetadataBacklogBytes)} of recovery " +
            "metadata, which is needed to restore its models without this node",
            needed <= status.Donation.QuotaBytes ? "Free some space on its volume, outside the donated folder"
                : $"Raise its size: `weightswarm donate {needed / Megabyte + 1}MB {ShellText.Word(path)}`");
    }

    private static Trouble? Of(DonationStatus status, DonationFault fault)
    {
        var path = status.Donation.Path;
        var (kind, what) = fault.Cause switch
        {
            DonationCause.Away => (TroubleKinds.DonationAway, "away"),
            DonationCause.ReadOnly => (TroubleKinds.DiskReadOnly, "away"),
            DonationCause.NotPermitted => (TroubleKinds.WrongOwner, "away"),
            DonationCause.Unreadable => (TroubleKinds.DiskFails, "away"),
            DonationCause.Failing => (TroubleKinds.DiskFails, "drained"),
            DonationCause.Unsuited => (TroubleKinds.DiskUnsuited, "of no use"),
            // What the volume refused is told by whoever wanted to write.
            _ => (null, ""),
        };
        return kind is null ? null
            : new Trouble(kind, path, $"The donation {path} is {what}: {fault.What}", Sentence.Of(fault.Remedy))
            {
                SinceMs = status.Donation.Drain?.SinceMs ?? 0,
            };
    }

    /// <summary>Less is left on the volume than its owner keeps free, though the donation is not used up.</summary>
    private static Trouble? Full(DonationStatus status)
    {
        var (path, reserve) = (status.Donation.Path, status.Donation.ReserveBytes);
        return status.VolumeFreeBytes > reserve || status.UsedBytes >= status.Donation.QuotaBytes ? null
            : new Trouble(
                TroubleKinds.DiskFull, path, $"The donation {path} takes nothing new: its volume has " +
                $"{ByteSize.Format(status.VolumeFreeBytes)} free, and {ByteSize.Format(reserve)} stay free for you",
                $"Free some space there, or give less with `weightswarm donate SIZE {ShellText.Word(path)}`");
    }
}
