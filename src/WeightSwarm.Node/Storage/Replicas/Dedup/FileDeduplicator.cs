using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Replaces identical files in a donated folder with hard links. Duplicates come from concurrent fetches or older
/// releases of the daemon. The files are compared on disk first, so a good one is never replaced by a corrupt one. The
/// replacement is a single rename, so a crash never leaves a model without the file.
/// </summary>
internal sealed partial class FileDeduplicator(
    ReplicaTable table, IdenticalFileFinder identical, ModelTorrentManager torrents, DonationLedger ledger,
    ReplicaWorkQueue queue, WorkPauseGate gate, Func<IScrubReader> readers, ILogger<FileDeduplicator> log)
{
    private readonly Queue<IGrouping<LocalReplica, Candidate>> _candidates = [];
    private bool _isComparing;

    private sealed record Candidate(DeduplicationCandidateFile File, IReadOnlyList<DeduplicationCandidateFile> Alike);

    /// <summary>
    /// Picks a model with newly stored slices, and starts comparing its files with the files that have the same hash.
    /// The result is queued as <see cref="ReplicaWorkQueue.FilesCompared"/>.
    /// </summary>
    public void Update(CancellationToken stopping)
    {
        if (_isComparing || gate.IsPaused) return;
        if (_candidates.Count == 0) FindCandidates();
        while (_candidates.TryDequeue(out var files))
        {
            if (files.Key.IsBusy) files.Key.IsDeduplicated = false;
            if (files.Key.IsBusy || !table.IsCurrent(files.Key)) continue;
            Start(files, stopping);
            return;
        }
    }

    // One search serves all models, so that they do not each cost a pass over every file.
    private void FindCandidates()
    {
        var replicas = table.FindFolders((replica, _) => !replica.IsDeduplicated && !replica.InPlace && !replica.IsBusy)
            .Select(each => each.Replica).Distinct().ToList();
        foreach (var replica in replicas) replica.IsDeduplicated = true;
        var own = replicas.SelectMany(DeduplicationCandidateFile.ListAll)
            .Where(file => file.Folder.IsWritable && file.IsHeld);
        foreach (var files in identical.FindIdentical(own).Where(file => file.Alike.Count > 1)
            .GroupBy(file => file.File.Replica, file => new Candidate(file.File, file.Alike)))
            _candidates.Enqueue(files);
    }

    private void Start(IGrouping<LocalReplica, Candidate> files, CancellationToken stopping)
    {
        var replica = files.Key;
        _isComparing = true;
        queue.RunInBackground(async () =>
        {
            using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping, gate.PauseToken);
            using var thread = new DiskReaderThread("merge", idle: true);
            var (token, found) = (cancellation.Token, new List<DuplicateFilePair>());
            try
            {
                foreach (var (file, alike) in files)
                    if (await thread.RunAsync(
                            file.Folder.Disk, () => Compare(file, alike, token), HungFolderGuard.NoLimit) is { } pair)
                        found.Add(pair);
            }
            catch (VolumeNotRespondingException)
            {
                await cancellation.CancelAsync();
            }
            return new ReplicaWorkQueue.FilesCompared(replica, found, IsComplete: !token.IsCancellationRequested);
        });
    }

    /// <summary>Whether a donated folder may still have duplicate files that will soon become hard links.</summary>
    public bool IsPending(Guid donation) => !gate.IsPaused && table.ListFolders(donation).Exists(
        each => _isComparing || _candidates.Count > 0 || !each.Replica.IsBusy && !each.Replica.IsDeduplicated);

    /// <summary>Replaces each duplicate with a hard link, unless a file has changed since the comparison.</summary>
    public async Task OnComparedAsync(ReplicaWorkQueue.FilesCompared compared, CancellationToken stopping)
    {
        _isComparing = false;
        var replica = compared.Replica;
        // Merging closes the files in the engine, which would drop in-flight pieces.
        if (replica.IsBusy || !compared.IsComplete) replica.IsDeduplicated = false;
        if (replica.IsBusy || replica.Stopped || !table.IsCurrent(replica) || compared.Duplicates.Count == 0) return;
        await torrents.CloseAsync(replica, stopping);
        var freed = await Task.Run(
            () => compared.Duplicates.Where(IsUnchanged).Sum(pair => HungFolderGuard.RunOr(
                0, pair.Redundant.Folder.Disk, () => Merge(pair), HungFolderGuard.SlowSeconds)), stopping);
        await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
        foreach (var folder in replica.Folders) await ledger.RecountAsync(folder.Donation!.Value, stopping);
        if (freed > 0) LogMerged(replica.Entry.Model, freed);
    }

    private DuplicateFilePair? Compare(
        DeduplicationCandidateFile file, IReadOnlyList<DeduplicationCandidateFile> identicalFiles,
        CancellationToken cancellation)
    {
        // Keep the file with the most links, which would not be freed anyway.
        var (kept, keptBefore) = identicalFiles.Where(other => other.IsHeld && table.IsCurrent(other.Replica))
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
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotMerged(file.Path, kept.Path, e.Message);
        }
        catch (OperationCanceledException)
        {
            // The comparison restarts after the pause.
        }
        return null;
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

    private bool IsUnchanged(DuplicateFilePair pair) =>
        table.IsCurrent(pair.Kept.Replica) && pair.Redundant.IsHeld && pair.Kept.IsHeld
        && pair.Kept.Stat() is { } now
        && (now.Inode, now.ModifiedNs) == (pair.KeptBefore.Inode, pair.KeptBefore.ModifiedNs);

    /// <summary>Replaces a duplicate with a hard link, and returns the bytes saved.</summary>
    private long Merge(DuplicateFilePair pair)
    {
        var (spare, link) = (pair.Redundant.Path, SliceEraser.GetScratchPath(pair.Redundant.Folder.SaveFolder));
        try
        {
            File.Delete(link);
            if (!HardLink.TryCreate(pair.Kept.Path, link, pair.Kept.Layout.Bytes))
                throw new IOException("their volume does not support hard links");
            File.Move(link, spare, overwrite: true);
            FileFlusher.FlushFolder(Path.GetDirectoryName(spare)!);
            return pair.Redundant.Layout.Bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotMerged(spare, pair.Kept.Path, e.Message);
            return 0;
        }
    }

    [LoggerMessage(2510, LogLevel.Information, "{Model}: deduplicated {Bytes} bytes")]
    private partial void LogMerged(string model, long bytes);

    [LoggerMessage(2511, LogLevel.Warning, "{File} and {Other} were not deduplicated: {Problem}")]
    private partial void LogNotMerged(string file, string other, string problem);
}
