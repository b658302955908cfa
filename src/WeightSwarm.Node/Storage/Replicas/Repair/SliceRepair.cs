using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Repairs a corrupt slice: rules out other causes of a failed verification, stops serving the bad pieces, and fetches
/// just those again. The user's own files are never repaired, only no longer served.
/// </summary>
internal sealed partial class SliceRepair(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings,
    ModelTorrentManager torrents, BenignFaultDetector benignFaults, StoredSliceTracker tracker,
    SharedFileCorruptionHandler shared, DiskFaultRecorder faults, CorruptPieceQuarantine quarantine,
    Func<IScrubReader> readers, ILogger<SliceRepair> log)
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
            {
                await WithdrawDamagedNeighboursAsync(replica, finding);
                await RepairAsync(replica, finding, stopping);
            }
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogNotRepaired(finding.Slice, e.Message);
        }
    }

    private LocalReplica? FindReplica(SliceVerificationResult finding)
    {
        if (!table.Models.TryGetValue(finding.Key.Model, out var replica)) return null;
        // The model may have been sliced differently, or the slice moved, since it was read.
        if (finding.PiecesPerSlice is { } pieces && pieces != replica.Entry.PiecesPerSlice) return null;
        if (finding.Bad.Any(bad => replica.Entry.GetSliceIndex(bad.Piece) != finding.Slice)) return null;
        if (replica.GetFolder(finding.Slice).Key != finding.Key) return null;
        return replica[finding.Slice] is SliceState.Held or SliceState.Suspect ? replica : null;
    }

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
        var isDenied = finding.Bad.Any(bad => bad.Fault == PieceFault.AccessDenied);
        var path = Path.Combine(finding.Key.Folder, finding.Bad[0].Path);
        if (!await benignFaults.IsBenignAsync(replica, path, isDenied, stopping)) return false;
        if (replica[finding.Slice] == SliceState.Suspect) replica.SetState(finding.Slice, SliceState.Missing);
        return true;
    }

    /// <summary>Withdraws a slice, removes its bad pieces from the engine and quarantines their bytes.</summary>
    private async Task QuarantineAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var fresh = finding.Bad.Where(bad => !replica.Pieces.IsBad(bad.Piece)).ToImmutableArray();
        var folder = replica.GetFolder(finding.Slice);
        tracker.MarkSuspect(replica, finding.Slice, finding.Bad[0].Detail);
        shared.OnCorruptionFound(replica, finding);
        faults.RecordCorruption(replica, finding);
        if (fresh.IsEmpty) return;
        foreach (var bad in fresh) replica.Pieces.MarkCorrupt(bad.Piece);
        await torrents.CloseAsync(replica, stopping);
        if (folder.IsWritable)
            await Task.Run(() => folder.Disk.TryRun(
                () => quarantine.Add(replica.GetSnapshot(folder), fresh), Disk.SlowSeconds),
                stopping);
        await torrents.ReopenAsync(replica, stopping);
    }

    /// <summary>
    /// If a slice's first or last piece is corrupt, also checks the adjacent piece in the neighbouring slice. Stops
    /// advertising that slice if its piece is corrupt too, as with a replaced file or a run of bad sectors. Otherwise
    /// it would stay advertised until the next scrub, and finding it then would interrupt the repair.
    /// </summary>
    private async Task WithdrawDamagedNeighboursAsync(LocalReplica replica, SliceVerificationResult finding)
    {
        var (first, count) = replica.Entry.GetPieceRange(finding.Slice);
        if (finding.Bad.Any(bad => bad.Piece == first)) await WithdrawIfCorruptAsync(replica, first - 1);
        if (finding.Bad.Any(bad => bad.Piece == first + count - 1))
            await WithdrawIfCorruptAsync(replica, first + count);
    }

    private async Task WithdrawIfCorruptAsync(LocalReplica replica, int piece)
    {
        if (piece < 0 || piece >= replica.Entry.Pieces) return;
        var slice = replica.Entry.GetSliceIndex(piece);
        if (replica[slice] != SliceState.Held) return;
        var model = replica.GetSnapshot(replica.GetFolder(slice));
        var bad = await model.Disk.RunAsync(() => SliceVerifier.Verify(model, piece, readers()));
        // A file that cannot be opened for now says nothing about its contents.
        if (bad is { IsInconclusive: false, Fault: not PieceFault.AccessDenied })
            tracker.MarkSuspect(replica, slice, bad.Detail);
    }

    /// <summary>Serves a slice's intact pieces and fetches the corrupt ones.</summary>
    private async Task RepairAsync(LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var slice = finding.Slice;
        replica.Slices[slice].WasDamaged |= !finding.Bad.IsEmpty;
        replica.Pieces.ApplySliceCheck(slice, finding.Bad.Select(bad => bad.Piece));
        var pieces = await torrents.GetPiecesAsync(replica, stopping);
        replica.NeedsReload |= pieces is null || !replica.Pieces.Matches(pieces, slice);
        var folder = replica.GetFolder(slice);
        // Never write to a disk that has read errors, or to the user's files.
        var mayWrite = folder.IsWritable && store.Writability.IsWritable
            && finding.Bad.All(bad => bad.Fault != PieceFault.Unreadable);
        var canComplete = replica.IsShared || finding.Bad.IsEmpty;
        var willFetch = mayWrite && canComplete && await TryReserveAsync(replica, finding, stopping);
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
        if (ledger.TryReserve(donation, bytes, isRepair: true) is not { } reservation) return false;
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
            SuggestRemedy(replica, path)),
            replica.Entry.ModelId, replica.InPlace ? null : IsOver);
    }

    private static string SuggestRemedy(LocalReplica replica, string folder)
    {
        if (replica.InPlace)
            return "WeightSwarm never writes to your files, so restore the original data yourself, for example with " +
                $"`weightswarm restore {ShellQuoting.Quote(replica.Entry.Model)} DIR`, then run " +
                $"`weightswarm add {ShellQuoting.Quote(folder)}`";
        if (replica.IsShared) return "This copy is replaced if another node has the data";
        return "The model is not in the catalogue, so no other node can repair it; the undamaged data is kept";
    }

    [LoggerMessage(2070, LogLevel.Warning,
        "{Model}: slice {Slice} has {Pieces} bad pieces ({Bytes} bytes in total): {What}")]
    private partial void LogDamaged(string model, int slice, int pieces, long bytes, string what);

    [LoggerMessage(2072, LogLevel.Error, "Slice {Slice} cannot be repaired now: {Problem}")]
    private partial void LogNotRepaired(int slice, string problem);
}
