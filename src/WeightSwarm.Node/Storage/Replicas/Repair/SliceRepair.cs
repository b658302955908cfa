using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Disks;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Repairs a suspect slice that has been read in full, by fetching just its corrupt pieces. The user's own files are
/// never repaired, only no longer served.
/// </summary>
internal sealed partial class SliceRepair(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, ReplicaWarnings warnings, ModelTorrentManager torrents,
    ILogger<SliceRepair> log)
{
    /// <summary>Serves a slice's intact pieces and fetches the corrupt ones.</summary>
    public async Task RepairAsync(LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var slice = finding.Slice;
        replica.Slices[slice].WasDamaged |= !finding.Bad.IsEmpty;
        replica.Pieces.ApplySliceCheck(slice, finding.Bad.Select(bad => bad.Piece));
        var pieces = await torrents.GetPiecesAsync(replica, stopping);
        replica.NeedsReload |= pieces is null || !replica.Pieces.Matches(pieces, slice);
        var folder = replica.GetFolder(slice);
        // Never write to a disk that has read errors, or to the user's files.
        var willFetch = folder.IsWritable && finding.Bad.All(bad => bad.Fault != PieceFault.Unreadable)
            && (replica.IsShared || finding.Bad.IsEmpty) && await TryReserveAsync(replica, finding, stopping);
        if (willFetch)
        {
            ExportedFileWriteProtector.Unprotect(replica, slice);
            replica.SetState(slice, SliceState.Fetching);
            replica.Slices[slice].IsRepairing = true;
        }
        else if (finding.Bad.IsEmpty) replica.SetState(slice, SliceState.Flushing);
        else await GiveUpAsync(replica, folder, finding, stopping);
        if (!finding.Bad.IsEmpty) ReportDamage(replica, folder, finding, willFetch);
    }

    /// <summary>Reserves space for the pieces that are absent. Corrupt ones are overwritten and need none.</summary>
    private async Task<bool> TryReserveAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var (slice, donation) = (finding.Slice, replica.GetFolder(finding.Slice).Donation!.Value);
        var model = replica.GetSnapshot(replica.GetFolder(slice));
        if (finding.Bad.All(bad => bad.Fault is PieceFault.HashMismatch or PieceFault.AccessDenied)) return true;
        var bytes = replica.Entry.GetSliceBytes(slice) - await model.Disk.RunAsync(
            () => ModelFolderInspector.CountDataBytes(model, slice));
        if (bytes <= 0) return true;
        replica.EndReservation(replica.Slices[slice]);
        // The recorded usage may still include the data that has gone.
        if (ledger.GetStatus(donation)?.AvailableBytes < bytes) await ledger.RecountAsync(donation, stopping);
        if (ledger.TryReserve(donation, bytes) is not { } reservation) return false;
        (replica.Slices[slice].Reservation, replica.Slices[slice].IsPartlyCounted) = (reservation, true);
        return true;
    }

    /// <summary>
    /// Gives up repairing a slice. If no peer has it, protects its intact pieces from deletion, since they are the last
    /// copy.
    /// </summary>
    private async Task GiveUpAsync(
        LocalReplica replica, ReplicaFolder folder, SliceVerificationResult finding, CancellationToken stopping)
    {
        replica.SetState(finding.Slice, SliceState.Missing);
        if (replica.InPlace) return;
        var unobtainable = await swarm.GetSlicesNotHeldByPeersAsync(replica.Entry, stopping);
        if (!replica.IsShared || unobtainable.Contains(finding.Slice))
            store.Models.Flags.SetPartial(folder.Key, folder.Partial = folder.Partial.With(finding.Slice));
    }

    private void ReportDamage(
        LocalReplica replica, ReplicaFolder folder, SliceVerificationResult finding, bool willFetch)
    {
        var (slice, path, first) = (finding.Slice, folder.Key.Folder, finding.Bad[0]);
        var bytes = finding.Bad.Sum(bad => replica.Content.Metainfo.GetPieceBytes(bad.Piece));
        LogDamaged(replica.Entry.Model, slice, finding.Bad.Length, bytes, willFetch ? "fetched again" : "lost");
        bool IsOver() => !replica.IsLoadedFrom(folder) || replica[slice] == SliceState.Held;
        if (!replica.InPlace && first.Fault == PieceFault.Missing)
        {
            var file = Path.Combine(replica.GetRoot(folder), first.Path);
            if (willFetch || folder.Partial.Contains(slice))
                warnings.Set(new Diagnostic(
                    DiagnosticKinds.FilesMissing, path,
                    $"{replica.Entry.Model}: {file} is missing",
                    $"If the folder is on a pool of disks, mount all of them{ContainerEnvironment.MountAdvice}. " +
                    "The missing file is served again when it reappears, or is fetched from a node that has it"),
                    replica.Entry.ModelId,
                    () => IsOver() || folder.Disk.RunOr(false, () => DiskFiles.FileExists(file)));
            return;
        }
        if (willFetch) return;
        warnings.Set(new Diagnostic(
            DiagnosticKinds.CopyDamaged, ReplicaWarnings.FormatSlice(path, slice),
            $"{replica.Entry.Model}: part {slice} is no longer shared from {path}: {first.Detail}",
            replica.InPlace
                ? "WeightSwarm never writes to your files, so restore the original data yourself, for example with " +
                    $"`weightswarm restore {ShellQuoting.Quote(replica.Entry.Model)} DIR`, then run " +
                    $"`weightswarm add {ShellQuoting.Quote(path)}`"
                : replica.IsShared ? "Other nodes will replace this copy"
                : "The model is not in the catalogue, so no other node can repair it; the undamaged data is kept"),
            replica.Entry.ModelId, replica.InPlace ? null : IsOver);
    }

    [LoggerMessage(2070, LogLevel.Warning,
        "{Model}: slice {Slice} has {Pieces} bad pieces ({Bytes} bytes in total): {What}")]
    private partial void LogDamaged(string model, int slice, int pieces, long bytes, string what);
}
