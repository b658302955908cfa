using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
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
/// Repairs slices that have corrupt pieces on disk. The slice is withdrawn from the network, the engine drops only the
/// corrupt pieces, and their bytes are quarantined. Once all suspect slices are verified, only those pieces are
/// fetched. The owner's files are withdrawn but never written to.
/// </summary>
internal sealed partial class SliceRepair(
    SwarmInbox inbox, DonationLedger ledger, Quarantine quarantine, DiskWatch disks, CustodyTable table,
    CustodyWarnings warnings, HoldingBook holdings, ModelTorrents torrents, SliceSecurer securer, FilesInPlace inPlace,
    SharedDamage shared, ILogger<SliceRepair> log)
{
    /// <summary>
    /// Handles the result of verifying a slice. Completes once a corrupt slice has been withdrawn and released by the
    /// engine.
    /// </summary>
    public async Task FoundAsync(SliceFinding finding, CancellationToken stopping)
    {
        try
        {
            if (OnDisk(finding) is not { } custody || custody.WasMendedSince(finding)) return;
            if (!finding.Bad.IsEmpty)
            {
                if (await IsNoDamageAsync(custody, finding, stopping)) return;
                await PutAsideAsync(custody, finding, stopping);
            }
            if (finding.IsWhole && OnDisk(finding) == custody && custody[finding.Slice] == SliceState.Doubted)
                await MendAsync(custody, finding, stopping);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogNotMended(finding.Slice, e.Message);
        }
    }

    private ModelCustody? OnDisk(SliceFinding finding) =>
        table.Models.TryGetValue(finding.Key.Model, out var custody) && custody.LocalKey == finding.Key
            && (finding.PiecesPerSlice ?? custody.Entry.PiecesPerSlice) == custody.Entry.PiecesPerSlice
            && finding.Bad.All(bad => custody.Entry.SliceOf(bad.Piece) == finding.Slice)
            && custody[finding.Slice] is (SliceState.Held or SliceState.Doubted) ? custody : null;

    /// <summary>A change made by the owner, or an unavailable volume, is not corruption.</summary>
    private async Task<bool> IsNoDamageAsync(
        ModelCustody custody, SliceFinding finding, CancellationToken stopping)
    {
        if (custody.Donation is { } id) return ledger.Look(id) is not { State: not DonationState.Away };
        var path = Path.Combine(custody.LocalKey.Folder, finding.Bad[0].Path);
        if (!await inPlace.IsOwnersDoingAsync(custody, path, stopping)) return false;
        if (custody[finding.Slice] == SliceState.Doubted) custody.Move(finding.Slice, SliceState.Missing);
        return true;
    }

    private async Task PutAsideAsync(ModelCustody custody, SliceFinding finding, CancellationToken stopping)
    {
        var fresh = finding.Bad.Where(bad => !custody.Pieces.IsBad(bad.Piece)).ToImmutableArray();
        holdings.Doubt(custody, finding.Slice, finding.Bad[0].Detail);
        shared.Found(custody, finding);
        // Continue only once peers have been notified and the withdrawal would survive a crash.
        var pace = await inbox.AskAsync(core => core?.Charter?.Policy.Pace, stopping) ?? Pace.Real;
        if (!SharedDamage.IsKnown(custody, finding)) disks.Found(custody.OnDisk(), finding, pace);
        if (fresh.IsEmpty) return;
        foreach (var bad in fresh) custody.Pieces.Spoilt(bad.Piece);
        await torrents.CloseAsync(custody, stopping);
        await Task.Run(() => quarantine.Keep(custody.OnDisk(), fresh), stopping);
        await torrents.ReturnAsync(custody, custody.PiecesHere(), stopping);
    }

    /// <summary>After a slice has been read in full, serves its intact pieces and fetches the corrupt ones.</summary>
    private async Task MendAsync(ModelCustody custody, SliceFinding finding, CancellationToken stopping)
    {
        var slice = finding.Slice;
        custody.Pieces.Read(slice, finding.Bad.Select(bad => bad.Piece));
        // Never write to a disk that has read errors, or to the owner's files.
        var fetches = !custody.InPlace && finding.Bad.All(bad => bad.Fault != PieceFault.Unreadable)
            && (custody.IsShared || finding.Bad.IsEmpty);
        if (!fetches && !custody.IsShared) custody.Partial = custody.Partial.With(slice);
        if (fetches) ExportedFiles.Unprotect(custody, slice);
        if (fetches) custody.Mend(slice);
        else holdings.PublishFailed(custody.Entry.ModelId, slice);
        if (!finding.Bad.IsEmpty) Warn(custody, finding, fetches);
        var pieces = await torrents.PiecesAsync(custody, stopping);
        if (pieces is null || !custody.Pieces.AgreesWith(pieces, slice)) await torrents.RenewAsync(custody, stopping);
        if (!table.Has(custody)) return;
        if (fetches)
        {
            await torrents.PrioritiseAsync(custody, stopping);
            if (!finding.Bad.IsEmpty) await torrents.ConnectAsync(custody, stopping);
            securer.SecureIfComplete(custody, slice, stopping);
        }
        else if (custody.InPlace && finding.Bad.IsEmpty) securer.Secure(custody, slice, stopping);
        else custody.Move(slice, SliceState.Missing);
    }

    private void Warn(ModelCustody custody, SliceFinding finding, bool fetches)
    {
        var (slice, folder) = (finding.Slice, custody.LocalKey.Folder);
        var bytes = finding.Bad.Sum(bad => custody.Content.Metainfo.PieceBytes(bad.Piece));
        LogMending(custody.Entry.Model, slice, finding.Bad.Length, bytes, fetches ? "fetched again" : "lost");
        if (fetches) return;
        warnings.Set(
            new CustodyWarnings.Damage(folder, slice),
            $"{custody.Entry.Model}: part {slice} is no longer shared from {folder}: {finding.Bad[0].Detail}",
            custody.InPlace
                ? $"Your files are never modified: restore the original data, for example with `weightswarm restore " +
                    $"{ShellText.Word(custody.Entry.Model)} DIR`, then run `weightswarm add {ShellText.Word(folder)}`"
                : custody.IsShared ? "Other nodes will replace it"
                : "The model is not in the catalogue, so no other node can repair it; the intact bytes are kept",
            custody.Entry.ModelId);
    }

    [LoggerMessage(2070, LogLevel.Warning,
        "{Model}: slice {Slice} has {Pieces} bad pieces, {Bytes} bytes: {What}")]
    private partial void LogMending(string model, int slice, int pieces, long bytes, string what);

    [LoggerMessage(2072, LogLevel.Error, "Slice {Slice} cannot be repaired now: {Problem}")]
    private partial void LogNotMended(int slice, string problem);
}
