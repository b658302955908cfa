using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Replaces a duplicate file with a hard link. The files are compared on disk first, so a good one is never replaced by
/// a corrupt one. The replacement is a single rename, so a crash never leaves a model without the file.
/// </summary>
internal sealed partial class DuplicateFileMerger(
    ModelTorrentManager torrents, DonationLedger ledger, Func<IScrubReader> readers, ErasureGate gate,
    ILogger<DuplicateFileMerger> log)
{
    /// <summary>Reads a file and the best of its duplicates; null unless one can replace the other. Blocks.</summary>
    public DuplicateFilePair? Compare(
        DeduplicationCandidateFile file, IReadOnlyList<DeduplicationCandidateFile> identicalFiles,
        CancellationToken cancellation)
    {
        // Keep the file with the most links, which would not be freed anyway.
        var (kept, keptBefore) = identicalFiles.Where(other => other.IsHeld && other.Replica.IsLoaded)
            .Select(other => (File: other, Stat: other.ReadMetadata()))
            .OrderByDescending(other => other.Stat?.Links).ThenBy(other => other.File.Replica == file.Replica)
            .FirstOrDefault();
        if (keptBefore is null || file.ReadMetadata() is not { } own || own.Inode == keptBefore.Inode) return null;
        try
        {
            if (HaveSameBytes(file, kept, cancellation)) return new DuplicateFilePair(file, kept, keptBefore);
            LogNotMerged(file.Path, kept.Path,
                "their contents differ, so one is damaged: run `weightswarm verify` to repair it");
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogNotMerged(file.Path, kept.Path, e.Message);
        }
        catch (OperationCanceledException)
        {
            // The comparison restarts after the pause.
        }
        return null;
    }

    /// <summary>Replaces each duplicate with a hard link, unless a file has changed since the comparison.</summary>
    public async Task MergeAsync(LocalReplica replica, List<DuplicateFilePair> duplicates, CancellationToken stopping)
    {
        // Merging closes the files in the engine, which would drop in-flight pieces.
        if (replica.IsBusy || replica.Stopped || !replica.IsLoaded || duplicates.Count == 0) return;
        await torrents.CloseAsync(replica, stopping);
        var freed = await Task.Run(() => duplicates.Sum(Merge), stopping);
        await torrents.ReopenAsync(replica, stopping);
        foreach (var pair in duplicates) pair.Redundant.Folder.Scan.Changes++;
        foreach (var folder in replica.Folders) await ledger.RecountAsync(folder.Donation!.Value, stopping);
        if (freed > 0) LogMerged(replica.Entry.Model, freed);
    }

    private bool HaveSameBytes(
        DeduplicationCandidateFile one, DeduplicationCandidateFile other, CancellationToken cancellation)
    {
        using var left = readers().Open(one.Path, followLinks: false);
        using var right = readers().Open(other.Path, followLinks: false);
        for (long offset = 0; offset < one.Layout.Bytes; offset += UncachedDiskReader.BlockBytes)
        {
            cancellation.ThrowIfCancellationRequested();
            var bytes = (int)Math.Min(UncachedDiskReader.BlockBytes, one.Layout.Bytes - offset);
            var block = left.Read(offset, bytes);
            if (block.Length < bytes || !block.SequenceEqual(right.Read(offset, bytes))) return false;
        }
        return true;
    }

    /// <summary>Replaces a duplicate with a hard link, and returns the bytes saved.</summary>
    private long Merge(DuplicateFilePair pair)
    {
        try
        {
            return gate.ReplaceWithLink(pair) ? pair.Redundant.Layout.Bytes : 0;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            LogNotMerged(pair.Redundant.Path, pair.Kept.Path, e.Message);
            return 0;
        }
    }

    [LoggerMessage(2510, LogLevel.Information, "{Model}: deduplicated {Bytes} bytes")]
    private partial void LogMerged(string model, long bytes);

    [LoggerMessage(2511, LogLevel.Warning, "{File} and {Other} were not deduplicated: {Problem}")]
    private partial void LogNotMerged(string file, string other, string problem);
}
