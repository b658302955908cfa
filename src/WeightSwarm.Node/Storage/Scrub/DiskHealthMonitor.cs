using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Detects failing disks. After three bad pieces within a day, or one read error, all donated data on the volume is
/// moved elsewhere. Missing, truncated, sparse or entirely replaced files are blamed on a person, not the disk:
/// they only trigger a repair and an earlier scrub.
/// </summary>
internal sealed partial class DiskHealthMonitor(
    ScrubStateStore store, DonationLedger ledger, Clock clock, ILogger<DiskHealthMonitor> log)
{
    /// <summary>Number of bad pieces within a day after which a disk counts as failing and is emptied.</summary>
    public const int MaxBadPieces = 3;

    /// <summary>
    /// Records the bad pieces (at least one) found in a slice. Returns true if the disk now counts as failing. Hash
    /// mismatches count against the disk only once the whole slice has been read, because only then can they be told
    /// from a file that someone replaced.
    /// </summary>
    public bool RecordFinding(StoredModel model, SliceVerificationResult finding, TimingProfile timings)
    {
        var folder = model.Donation is { } id ? ledger.GetStatus(id)?.Donation.Path ?? model.Root : model.Root;
        var today = store.GetFaultsSince(clock.Now.UnixMs - ScrubSchedule.GetSuspectPeriodMs(timings.ScrubMs))
            .Where(fault => fault.Folder == folder).ToList();
        var bad = today.Sum(fault => fault.BadPieces);
        var counted = finding.Bad.GroupBy(piece => piece.Path)
            .Select(file => (file.First().Detail, Count: finding.IsComplete ? CountBadPieces(model, file, today) : 0))
            .Where(file => file.Count > 0).DefaultIfEmpty((finding.Bad[0].Detail, Count: 0));
        // One fault per file, so that each is recognised in its other slices.
        foreach (var (detail, count) in counted)
        {
            store.AddFault(new DiskFault(folder, clock.Now.UnixMs, count, detail));
            bad += count;
        }
        var unreadable = finding.Bad.FirstOrDefault(piece => piece.Fault == PieceFault.Unreadable);
        if (model.Donation is not { } donation || (unreadable is null && bad < MaxBadPieces)) return false;
        var reason = unreadable is not null
            ? $"its disk cannot be read: {unreadable.Detail}"
            : FormattableString.Invariant($"its disk had {bad} bad pieces within a day, most recently: ") +
                finding.Bad[^1].Detail;
        foreach (var drained in ledger.DrainVolume(donation, reason)) LogDrained(drained.Path, reason);
        return true;
    }

    /// <summary>
    /// Marks a volume as failing after a disk error during a write, flush or upload. Its donated data is moved
    /// elsewhere, and is scrubbed more often meanwhile.
    /// </summary>
    public void RecordDiskError(Guid donation, string detail)
    {
        if (ledger.GetStatus(donation) is not { } status) return;
        store.AddFault(new DiskFault(status.Donation.Path, clock.Now.UnixMs, 0, detail));
        var reason = $"its disk is broken: {detail}";
        foreach (var drained in ledger.DrainVolume(donation, reason)) LogDrained(drained.Path, reason);
    }

    /// <summary>
    /// Returns how many of a file's corrupt pieces in one slice count as signs of a failing disk. A file that appears
    /// to have been replaced counts only once.
    /// </summary>
    private static int CountBadPieces(StoredModel model, IEnumerable<BadPiece> inFile, List<DiskFault> today)
    {
        var pieces = inFile.Where(bad => bad.Fault == PieceFault.HashMismatch).ToList();
        if (pieces is not [var first, ..]) return 0;
        var file = model.Files.GetFile(first.Piece);
        var isReplaced = file.Pieces > 1 && pieces.Count == CountPiecesInSlice(model, file, first.Piece);
        if (!isReplaced) return pieces.Count;
        // A large file spans many slices, which are read in any order, but its replacement counts once.
        var path = Path.Combine(model.Root, first.Path) + " ";
        return today.Any(f => f.BadPieces > 0 && f.Description.StartsWith(path, StringComparison.Ordinal)) ? 0 : 1;
    }

    private static int CountPiecesInSlice(StoredModel model, StoredModelFile file, int piece)
    {
        var (first, count) = model.Content.Entry.GetPieceRange(model.Content.Entry.GetSliceIndex(piece));
        return Math.Min(first + count, file.FirstPiece + file.Pieces) - Math.Max(first, file.FirstPiece);
    }

    [LoggerMessage(2066, LogLevel.Error, "Draining the donation {Folder}: {Reason}")]
    private partial void LogDrained(string folder, string reason);
}
