using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Looks for identical files in a donated folder, one model at a time, and has them merged. Duplicates come from
/// concurrent fetches or older releases of the daemon.
/// </summary>
internal sealed class FileDeduplicator(
    ReplicaTable table, IdenticalFileFinder identical, DuplicateFileMerger merger, ReplicaWorkQueue queue,
    WorkPauseGate gate)
{
    private readonly Queue<IGrouping<LocalReplica, Candidate>> _candidates = [];
    private bool _isComparing;

    private sealed record Candidate(DeduplicationCandidateFile File, IReadOnlyList<DeduplicationCandidateFile> Alike);

    /// <summary>
    /// Picks a model with newly stored slices, and starts comparing its files with the files that have the same hash.
    /// </summary>
    public void Update(bool maySearch, CancellationToken stopping)
    {
        if (_isComparing || gate.Fetches.IsPaused) return;
        if (maySearch && _candidates.Count == 0) FindCandidates();
        while (_candidates.TryDequeue(out var files))
        {
            if (files.Key.IsBusy) files.Key.IsDeduplicated = false;
            if (files.Key.IsBusy || !files.Key.IsLoaded) continue;
            _isComparing = true;
            queue.Watch(files.Key.Entry.ModelId, CompareAsync(files, stopping), compared =>
            {
                _isComparing = false;
                if (files.Key.IsBusy || !compared.IsComplete) files.Key.IsDeduplicated = false;
                return merger.MergeAsync(files.Key, compared.Duplicates, stopping);
            }, onFailed: () => _isComparing = false);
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

    private async Task<(List<DuplicateFilePair> Duplicates, bool IsComplete)> CompareAsync(
        IEnumerable<Candidate> files, CancellationToken stopping)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping, gate.Fetches.PauseToken);
        using var thread = new DiskReaderThread("merge", idle: true);
        var (token, found) = (cancellation.Token, new List<DuplicateFilePair>());
        try
        {
            foreach (var (file, alike) in files)
                if (await thread.RunAsync(
                        file.Folder.Disk, () => merger.Compare(file, alike, token), Disk.NoLimit)
                    is { } pair)
                    found.Add(pair);
        }
        catch (VolumeNotRespondingException)
        {
            await cancellation.CancelAsync();
        }
        return (found, IsComplete: !token.IsCancellationRequested);
    }

    /// <summary>Whether a donated folder may still have duplicate files that will soon become hard links.</summary>
    public bool IsPending(Guid donation) => !gate.Fetches.IsPaused && table.ListFolders(donation).Exists(
        each => _isComparing || _candidates.Count > 0 || AwaitsDeduplication(each.Replica));

    private static bool AwaitsDeduplication(LocalReplica replica) => !replica.IsBusy && !replica.IsDeduplicated;
}
