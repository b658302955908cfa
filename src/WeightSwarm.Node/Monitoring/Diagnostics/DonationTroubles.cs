using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports donated folders that cannot be used normally, and a drain in progress.</summary>
internal sealed class DonationTroubles(DonationLedger ledger, NodeStore store) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. ledger.Look().Select(Of).OfType<Trouble>(), .. Draining()]);

    private IEnumerable<Trouble> Draining()
    {
        if (store.Drain.Get() is { } order)
            yield return new Trouble(
                TroubleKinds.Draining, "", "This node is draining and takes no new copies",
                "`weightswarm drain show` shows the progress, and `weightswarm drain cancel` stops it")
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
            $"The donation {path} has no space for {ByteSize.Format(status.MetadataBacklogBytes)} of recovery " +
            $"metadata, which is needed to restore its models without this node",
            needed <= status.Donation.QuotaBytes ? "Free some space on its volume, outside the donated folder"
                : $"Increase its size: `weightswarm donate {needed / Megabyte + 1}MB {ShellText.Word(path)}`");
    }

    private static Trouble? Of(DonationStatus status, DonationFault fault)
    {
        var path = status.Donation.Path;
        var (kind, what) = fault.Cause switch
        {
            DonationCause.Away => (TroubleKinds.DonationAway, "unavailable"),
            DonationCause.ReadOnly => (TroubleKinds.DiskReadOnly, "unavailable"),
            DonationCause.NotPermitted => (TroubleKinds.WrongOwner, "unavailable"),
            DonationCause.Unreadable => (TroubleKinds.DiskFails, "unavailable"),
            DonationCause.Failing => (TroubleKinds.DiskFails, "being drained"),
            DonationCause.Unsuited => (TroubleKinds.DiskUnsuited, "unusable"),
            // Failed writes are reported by the writer.
            _ => (null, ""),
        };
        return kind is null ? null
            : new Trouble(kind, path, $"The donation {path} is {what}: {fault.What}", Sentence.Of(fault.Remedy))
            {
                SinceMs = status.Donation.Drain?.SinceMs ?? 0,
            };
    }

    /// <summary>Reports a donation that is below its quota but whose volume is down to the owner's reserve.</summary>
    private static Trouble? Full(DonationStatus status)
    {
        var (path, reserve) = (status.Donation.Path, status.Donation.ReserveBytes);
        return status.VolumeFreeBytes > reserve || status.UsedBytes >= status.Donation.QuotaBytes ? null
            : new Trouble(
                TroubleKinds.DiskFull, path, $"The donation {path} takes no new copies: its volume has " +
                $"{ByteSize.Format(status.VolumeFreeBytes)} free, and {ByteSize.Format(reserve)} is reserved for you",
                $"Free some space there, or donate less with `weightswarm donate SIZE {ShellText.Word(path)}`");
    }
}
