using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Repairs slices that have corrupt pieces on disk. The slice is no longer advertised, the BitTorrent engine drops only
/// the corrupt pieces, and their bytes are quarantined. Once all suspect slices are verified, only those pieces are
/// fetched. The owner's own files stop being served but are never written to.
/// </summary>
internal sealed partial class SliceRepair(
    SwarmInbox inbox, DonationLedger ledger, CorruptPieceQuarantine quarantine, DiskHealthMonitor disks,
    ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents, SliceFlusher flusher,
    InPlaceFileServer inPlace, SharedFileDamagePropagator shared, ILogger<SliceRepair> log)
{
    /// <summary>
    /// Handles the result of verifying a slice. Completes once a corrupt slice is no longer advertised to peers or
    /// served by the BitTorrent engine.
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

    private LocalReplica? FindReplica(SliceVerificationResult finding) =>
        table.Models.TryGetValue(finding.Key.Model, out var replica) && replica.LocalKey == finding.Key
            && (finding.PiecesPerSlice ?? replica.Entry.PiecesPerSlice) == replica.Entry.PiecesPerSlice
            && finding.Bad.All(bad => replica.Entry.GetSliceIndex(bad.Piece) == finding.Slice)
            && replica[finding.Slice] is (SliceState.Held or SliceState.Suspect) ? replica : null;

    /// <summary>
    /// Whether a failed verification is explained by the owner changing a file or by an unavailable volume, rather than
    /// by corruption.
    /// </summary>
    private async Task<bool> IsBenignAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        if (replica.Donation is { } id) return ledger.GetStatus(id) is not { State: not DonatedFolderState.Away };
        var path = Path.Combine(replica.LocalKey.Folder, finding.Bad[0].Path);
        if (!await inPlace.IsCausedByOwnerAsync(replica, path, stopping)) return false;
        if (replica[finding.Slice] == SliceState.Suspect) replica.SetState(finding.Slice, SliceState.Missing);
        return true;
    }

    private async Task QuarantineAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var fresh = finding.Bad.Where(bad => !replica.Pieces.IsBad(bad.Piece)).ToImmutableArray();
        holdings.MarkSuspect(replica, finding.Slice, finding.Bad[0].Detail);
        shared.OnCorruptionFound(replica, finding);
        // Continue only once peers have been notified and the withdrawal would survive a crash.
        var timings = await inbox.QueryAsync(core => core?.Charter?.Policy.Timings, stopping) ?? Timings.Real;
        if (!SharedFileDamagePropagator.IsKnown(replica, finding))
            disks.RecordFinding(replica.ToHeldModel(), finding, timings);
        if (fresh.IsEmpty) return;
        foreach (var bad in fresh) replica.Pieces.MarkCorrupt(bad.Piece);
        await torrents.CloseAsync(replica, stopping);
        await Task.Run(() => quarantine.Add(replica.ToHeldModel(), fresh), stopping);
        await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
    }

    /// <summary>After a slice has been read in full, serves its intact pieces and fetches the corrupt ones.</summary>
    private async Task RepairAsync(LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var slice = finding.Slice;
        replica.Pieces.ApplySliceCheck(slice, finding.Bad.Select(bad => bad.Piece));
        // Never write to a disk that has read errors, or to the owner's files.
        var willFetch = !replica.InPlace && finding.Bad.All(bad => bad.Fault != PieceFault.Unreadable)
            && (replica.IsShared || finding.Bad.IsEmpty);
        if (!willFetch && !replica.IsShared) replica.Partial = replica.Partial.With(slice);
        if (willFetch) ExportedFileWriteProtector.Unprotect(replica, slice);
        if (willFetch) replica.StartRepair(slice);
        else holdings.PublishFailed(replica.Entry.ModelId, slice);
        if (!finding.Bad.IsEmpty) ReportDamage(replica, finding, willFetch);
        var pieces = await torrents.GetPiecesAsync(replica, stopping);
        if (pieces is null || !replica.Pieces.Matches(pieces, slice)) await torrents.ReloadAsync(replica, stopping);
        if (!table.IsCurrent(replica)) return;
        if (willFetch)
        {
            await torrents.PrioritiseAsync(replica, stopping);
            if (!finding.Bad.IsEmpty) await torrents.ConnectAsync(replica, stopping);
            flusher.FlushIfComplete(replica, slice, stopping);
        }
        else if (replica.InPlace && finding.Bad.IsEmpty) flusher.StartFlush(replica, slice, stopping);
        else replica.SetState(slice, SliceState.Missing);
    }

    private void ReportDamage(LocalReplica replica, SliceVerificationResult finding, bool willFetch)
    {
        var (slice, folder) = (finding.Slice, replica.LocalKey.Folder);
        var bytes = finding.Bad.Sum(bad => replica.Content.Metainfo.GetPieceBytes(bad.Piece));
        LogMending(replica.Entry.Model, slice, finding.Bad.Length, bytes, willFetch ? "fetched again" : "lost");
        if (willFetch) return;
        warnings.Set(
            new ReplicaWarnings.CorruptSliceSubject(folder, slice),
            $"{replica.Entry.Model}: part {slice} is no longer shared from {folder}: {finding.Bad[0].Detail}",
            replica.InPlace
                ? "Your files are never modified: restore the original data, for example with `weightswarm restore " +
                    $"{ShellText.Quote(replica.Entry.Model)} DIR`, then run `weightswarm add {ShellText.Quote(folder)}`"
                : replica.IsShared ? "Other nodes will replace it"
                : "The model is not in the catalogue, so no other node can repair it; the intact bytes are kept",
            replica.Entry.ModelId);
    }

    [LoggerMessage(2070, LogLevel.Warning,
        "{Model}: slice {Slice} has {Pieces} bad pieces, {Bytes} bytes: {What}")]
    private partial void LogMending(string model, int slice, int pieces, long bytes, string what);

    [LoggerMessage(2072, LogLevel.Error, "Slice {Slice} cannot be repaired now: {Problem}")]
    private partial void LogNotRepaired(int slice, string problem);
}
