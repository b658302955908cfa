using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports donated folders that cannot be used normally, and whether the node is draining (handing over all its
/// replicas).
/// </summary>
internal sealed class DonationDiagnostics(DonationLedger ledger, NodeStore store) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        [.. ledger.GetRecentStatus().Select(CheckDonation).OfType<Diagnostic>(), .. CheckDrain()];

    private IEnumerable<Diagnostic> CheckDrain()
    {
        if (store.Values.Drain.Get() is not { } order) yield break;
        var cancel = DonationActions.CancelDrain.Suggest(
            command => $"`weightswarm drain show` shows the progress, and {command} stops it");
        var force = new RemedyAction(RemedyActionKind.ForceHandover, "drain --deadline 1h", RiskyRemedy.ForceLabel);
        yield return new Diagnostic(
            DiagnosticKinds.Draining, "", "This node is handing its copies over to others and takes no new ones",
            cancel.Or(force.AsButton("You first see what that would delete")))
        {
            SinceMs = order.SinceMs,
        };
    }

    private static Diagnostic? CheckDonation(DonationStatus status) =>
        (status.Fault is { } fault ? CheckDonation(status, fault) : null) ?? CheckUnfreed(status)
        ?? (status is { Fault: null, State: DonationState.Present }
            ? CheckFreeSpace(status) ?? CheckBacklog(status) : null);

    /// <summary>Reports a nearly full volume on which deleting copies frees nothing.</summary>
    private static Diagnostic? CheckUnfreed(DonationStatus status)
    {
        if (!status.IsLowOnSpace || status.UnfreedBytes == 0) return null;
        var path = status.Donation.Path;
        return new Diagnostic(
            DiagnosticKinds.DiskFull, path,
            $"The volume of the donated folder {path} has only {ByteSize.Format(status.VolumeFreeBytes)} free, but " +
            $"this node has stopped deleting copies there: deleting {ByteSize.Format(status.UnfreedBytes)} has " +
            "freed nothing so far, probably because snapshots keep the data",
            "Delete the snapshots or links that keep the folder's files, or free " +
            $"{ByteSize.Format(status.Donation.ReserveBytes - status.VolumeFreeBytes)} elsewhere on that volume");
    }

    private static Diagnostic? CheckBacklog(DonationStatus status)
    {
        const long Megabyte = 1_000_000;
        if (status.MetadataBacklogBytes <= status.MetadataAvailableBytes) return null;
        var path = status.Donation.Path;
        var needed = status.UsedBytes + status.ReservedBytes + status.MetadataBacklogBytes;
        return new Diagnostic(
            DiagnosticKinds.DiskFull, path,
            $"The donated folder {path} has no space for {ByteSize.Format(status.MetadataBacklogBytes)} of recovery " +
            "metadata, without which its models cannot be restored from the folder alone",
            needed <= status.Donation.QuotaBytes ? "Free some space on its volume, outside the donated folder"
                : DonationActions.Donate((needed / Megabyte + 1) * Megabyte, path, "Increase its size")
                    .Suggest(command => $"Increase its size: {command}"));
    }

    private static Diagnostic? CheckDonation(DonationStatus status, DonationFault fault)
    {
        var path = status.Donation.Path;
        var (kind, condition) = fault.Cause switch
        {
            DonationFaultCause.Away => (DiagnosticKinds.DonationUnavailable, "unavailable"),
            DonationFaultCause.ReadOnly => (DiagnosticKinds.DiskReadOnly, "read-only, but still served"),
            DonationFaultCause.NotPermitted => (DiagnosticKinds.WrongOwner,
                status.State == DonationState.Away ? "unavailable" : "still served, but cannot take new copies"),
            DonationFaultCause.TooManyOpenFiles => (DiagnosticKinds.TooManyOpenFiles, "unavailable"),
            DonationFaultCause.Unreadable => (DiagnosticKinds.DiskFails, "unavailable"),
            DonationFaultCause.Failing => (DiagnosticKinds.DiskFails, "being emptied"),
            DonationFaultCause.NoSparseFiles => (DiagnosticKinds.DiskUnsuited, "unusable"),
            // Failed writes are reported by the writer.
            _ => (null, ""),
        };
        return kind is null ? null
            : new Diagnostic(kind, path, $"The donated folder {path} is {condition}: {fault.Description}",
                fault.Remedies.Capitalise())
            {
                SinceMs = status.Donation.Drain?.SinceMs ?? 0,
            };
    }

    /// <summary>Reports a donated folder that is below its quota but whose volume is low on free space.</summary>
    private static Diagnostic? CheckFreeSpace(DonationStatus status)
    {
        var (path, reserve) = (status.Donation.Path, status.Donation.ReserveBytes);
        return status.VolumeFreeBytes > reserve || status.UsedBytes >= status.Donation.QuotaBytes ? null
            : new Diagnostic(
                DiagnosticKinds.DiskFull, path, $"The donated folder {path} takes no new copies: its volume has " +
                $"{ByteSize.Format(status.VolumeFreeBytes)} free, and {ByteSize.Format(reserve)} is reserved for you",
                RemedyList.FromString("Free some space there").Or(
                    DonationActions.Donate(0, path, "Donate less").Suggest(command => $"donate less with {command}"),
                    ", or "));
    }
}
