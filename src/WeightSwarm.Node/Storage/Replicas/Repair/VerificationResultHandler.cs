using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>Decides whether the result of verifying a slice is current and shows corruption, and acts on it.</summary>
internal sealed partial class VerificationResultHandler(
    ReplicaTable table, ReplicaWarnings warnings, BenignFaultDetector benignFaults, CorruptSliceIsolator isolator,
    SliceRepair repair, ILogger<VerificationResultHandler> log)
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
                await isolator.QuarantineAsync(replica, finding, stopping);
            }
            if (finding.IsComplete && FindReplica(finding) == replica && replica[finding.Slice] == SliceState.Suspect)
            {
                await isolator.WithdrawDamagedNeighboursAsync(replica, finding);
                await repair.RepairAsync(replica, finding, stopping);
            }
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogNotRepaired(finding.Slice, e.Message);
        }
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
        var isDenied = finding.Bad.Any(bad => bad.Fault == PieceFault.AccessDenied);
        var path = Path.Combine(finding.Key.Folder, finding.Bad[0].Path);
        if (!await benignFaults.IsBenignAsync(replica, path, isDenied, stopping)) return false;
        if (replica[finding.Slice] == SliceState.Suspect) replica.SetState(finding.Slice, SliceState.Missing);
        return true;
    }

    [LoggerMessage(2072, LogLevel.Error, "Slice {Slice} cannot be repaired now: {Problem}")]
    private partial void LogNotRepaired(int slice, string problem);
}
