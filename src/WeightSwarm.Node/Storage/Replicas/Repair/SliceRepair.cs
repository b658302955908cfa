using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Repairs model slices that have corrupt pieces. It stops advertising the slice, removes the corrupt pieces from the
/// torrent engine and quarantines their bytes. Once the model's suspect slices are all verified, it fetches just the
/// corrupt pieces. The user's own files are never repaired, only no longer served.
/// </summary>
internal sealed partial class SliceRepair(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, CorruptPieceQuarantine quarantine,
    DiskHealthMonitor disks, AdjacentSliceVerifier adjacent,
    ReplicaTable table, ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents,
    SliceFlusher flusher, InPlaceModelSeeder inPlace, SharedFileCorruptionHandler shared, DonatedVolumeMonitor volumes,
    DonatedReplicaLoader loader, ILogger<SliceRepair> log)
{
    /// <summary>
    /// Handles the result of verifying a slice. Completes once a corrupt slice is no longer advertised to peers or
    /// served by the torrent engine.
    /// </summary>
    public async Task OnFindingAsync(SliceVerificationResult finding, CancellationToken stopping)
    {
        try
        {
            if (FindReplica(finding) is not { } replica || replica.WasRepairedSince(finding)) return;
            if (!finding.Bad.IsEmpty)
            {
                if (await IsBenignAsync(replica, finding, stopping)) return;
                await QuarantineAsync(replica, finding, stopping);
            }
            if (finding.IsComplete && FindReplica(finding) == replica && replica[finding.Slice] == SliceState.Suspect)
                await RepairAsync(replica, finding, stopping);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogNotRepaired(finding.Slice, e.Message);
        }
    }

    /// <summary>
    /// Marks a local slice for re-verification after it failed a peer's audit. Other data in the same folder may be
    /// damaged too, so a scrub of it is requested.
    /// </summary>
    public async Task OnAuditFailedAsync(LocalReplica replica, int slice, CancellationToken stopping)
    {
        // A read also fails while the model is being reloaded.
        if (!table.IsCurrent(replica) || replica[slice] != SliceState.Held
            || await volumes.HasDiskChangedAsync(replica, stopping)
            || await inPlace.IsCausedByOwnerAsync(replica, file: null, stopping)
            || await loader.ReloadIfUnreadableAsync(replica, stopping)) return;
        holdings.MarkSuspect(replica, slice, "it failed a peer's audit");
        await swarm.FlushAsync(stopping);
        var timings = swarm.Timings;
        store.Scrubs.RequestReread(
            replica.GetFolder(slice).Donation, replica.Entry.ModelId,
            ScrubSchedule.GetSuspectPeriodMs(timings.ScrubMs));
    }

    private LocalReplica? FindReplica(SliceVerificationResult finding) =>
        table.Models.TryGetValue(finding.Key.Model, out var replica)
            && (finding.PiecesPerSlice ?? replica.Entry.PiecesPerSlice) == replica.Entry.PiecesPerSlice
            && finding.Bad.All(bad => replica.Entry.GetSliceIndex(bad.Piece) == finding.Slice)
            && replica.GetFolder(finding.Slice).Key == finding.Key
            && replica[finding.Slice] is (SliceState.Held or SliceState.Suspect) ? replica : null;

    /// <summary>
    /// Whether a failed verification has a cause other than corruption: the user changed a file, a volume is
    /// unavailable, or a file cannot be opened for now.
    /// </summary>
    private async Task<bool> IsBenignAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        if (finding.Bad.FirstOrDefault(bad => bad.Fault == PieceFault.TooManyOpenFiles) is { } unopened)
        {
            warnings.SetTooManyOpenFiles(unopened.Detail);
            return true;
        }
        if (finding.Bad.Any(bad => bad.IsInconclusive)) return true;
        if (!replica.InPlace)
            return await volumes.HasDiskChangedAsync(replica, stopping)
                || finding.Bad.Any(bad => bad.Fault == PieceFault.AccessDenied)
                && await loader.ReloadIfUnreadableAsync(replica, stopping);
        var path = Path.Combine(finding.Key.Folder, finding.Bad[0].Path);
        if (!await inPlace.IsCausedByOwnerAsync(replica, path, stopping)) return false;
        if (replica[finding.Slice] == SliceState.Suspect) replica.SetState(finding.Slice, SliceState.Missing);
        return true;
    }

    private async Task QuarantineAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var fresh = finding.Bad.Where(bad => !replica.Pieces.IsBad(bad.Piece)).ToImmutableArray();
        var folder = replica.GetFolder(finding.Slice);
        holdings.MarkSuspect(replica, finding.Slice, finding.Bad[0].Detail);
        shared.OnCorruptionFound(replica, finding);
        // Continue only once peers have been notified and the withdrawal would survive a crash.
        await swarm.FlushAsync(stopping);
        var timings = swarm.Timings;
        if (!SharedFileCorruptionHandler.IsKnown(replica, finding))
            disks.RecordFinding(replica.GetSnapshot(folder), finding, timings);
        if (fresh.IsEmpty) return;
        foreach (var bad in fresh) replica.Pieces.MarkCorrupt(bad.Piece);
        await torrents.CloseAsync(replica, stopping);
        if (folder.IsWritable)
            await Task.Run(() => HungFolderGuard.TryRun(
                folder.Disk, () => quarantine.Add(replica.GetSnapshot(folder), fresh), HungFolderGuard.SlowSeconds),
                stopping);
        await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
    }

    /// <summary>After a slice has been read in full, serves its intact pieces and fetches the corrupt ones.</summary>
    private async Task RepairAsync(LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var slice = finding.Slice;
        await adjacent.WithdrawDamagedNeighboursAsync(replica, finding);
        replica.Pieces.ApplySliceCheck(slice, finding.Bad.Select(bad => bad.Piece));
        var folder = replica.GetFolder(slice);
        // Never write to a disk that has read errors, or to the user's files.
        var willFetch = folder.IsWritable && finding.Bad.All(bad => bad.Fault != PieceFault.Unreadable)
            && (replica.IsShared || finding.Bad.IsEmpty) && await TryReserveAsync(replica, finding, stopping);
        if (willFetch)
        {
            ExportedFileWriteProtector.Unprotect(replica, slice);
            replica.StartRepair(slice);
        }
        else if (!finding.Bad.IsEmpty) await GiveUpAsync(replica, folder, finding, stopping);
        if (!finding.Bad.IsEmpty) ReportDamage(replica, folder, finding, willFetch);
        var pieces = await torrents.GetPiecesAsync(replica, stopping);
        if (pieces is null || !replica.Pieces.Matches(pieces, slice)) await torrents.ReloadAsync(replica, stopping);
        if (!table.IsCurrent(replica)) return;
        if (willFetch)
        {
            await torrents.PrioritiseAsync(replica, stopping);
            if (!finding.Bad.IsEmpty) await torrents.ConnectAsync(replica, stopping);
            flusher.FlushIfComplete(replica, slice, stopping);
        }
        else if (finding.Bad.IsEmpty) flusher.StartFlush(replica, slice, stopping);
        else replica.SetState(slice, SliceState.Missing);
    }

    /// <summary>Reserves space for the pieces that are absent. Corrupt ones are overwritten and need none.</summary>
    private async Task<bool> TryReserveAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var (slice, donation) = (finding.Slice, replica.GetFolder(finding.Slice).Donation!.Value);
        var model = replica.GetSnapshot(replica.GetFolder(slice));
        if (finding.Bad.All(bad => bad.Fault is PieceFault.HashMismatch or PieceFault.AccessDenied)) return true;
        var bytes = replica.Entry.GetSliceBytes(slice) - await HungFolderGuard.RunAsync(
            model.Disk, () => ModelFolderInspector.CountDataBytes(model, slice));
        if (bytes <= 0) return true;
        holdings.EndReservation(replica, slice);
        // The recorded usage may still include the data that has gone.
        if (ledger.GetStatus(donation)?.AvailableBytes < bytes) await ledger.RecountAsync(donation, stopping);
        if (ledger.TryReserve(donation, bytes) is not { } reservation) return false;
        replica.Reserved[slice] = reservation;
        replica.PartlyCounted.Add(slice);
        return true;
    }

    /// <summary>
    /// Gives up repairing a slice, and tells the planner that its fetch failed. If no peer has the slice, protects its
    /// intact pieces from deletion, since they are the last copy.
    /// </summary>
    private async Task GiveUpAsync(
        LocalReplica replica, ReplicaFolder folder, SliceVerificationResult finding, CancellationToken stopping)
    {
        holdings.PublishFailed(folder.Key.Model, finding.Slice);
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
        bool IsOver() => !table.IsCurrent(replica, folder) || replica[slice] == SliceState.Held;
        if (!replica.InPlace && first.Fault == PieceFault.Missing)
        {
            var file = Path.Combine(replica.GetRoot(folder), first.Path);
            if (willFetch || folder.Partial.Contains(slice))
                warnings.Set(
                    new ReplicaWarnings.MissingFilesProblem(path), $"{replica.Entry.Model}: {file} is missing",
                    $"If the folder is on a pool of disks, mount all of them{ContainerEnvironment.MountAdvice}. " +
                    "The missing file is served again when it reappears, or is fetched from a node that has it",
                    replica.Entry.ModelId,
                    () => IsOver() || HungFolderGuard.RunOr(false, folder.Disk, () => File.Exists(file)));
            return;
        }
        if (willFetch) return;
        warnings.Set(
            new ReplicaWarnings.CorruptSliceProblem(path, slice),
            $"{replica.Entry.Model}: part {slice} is no longer shared from {path}: {first.Detail}",
            replica.InPlace
                ? "WeightSwarm never writes to your files, so restore the original data yourself, for example with " +
                    $"`weightswarm restore {ShellQuoting.Quote(replica.Entry.Model)} DIR`, then run " +
                    $"`weightswarm add {ShellQuoting.Quote(path)}`"
                : replica.IsShared ? "Other nodes will replace this copy"
                : "The model is not in the catalogue, so no other node can repair it; the undamaged data is kept",
            replica.Entry.ModelId, replica.InPlace ? null : IsOver);
    }

    [LoggerMessage(2070, LogLevel.Warning,
        "{Model}: slice {Slice} has {Pieces} bad pieces ({Bytes} bytes in total): {What}")]
    private partial void LogDamaged(string model, int slice, int pieces, long bytes, string what);

    [LoggerMessage(2072, LogLevel.Error, "Slice {Slice} cannot be repaired now: {Problem}")]
    private partial void LogNotRepaired(int slice, string problem);
}
