using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Re-reads the user's own files whose timestamp has changed but whose size has not, to see whether their contents
/// changed. Daylight saving time on FAT, backup tools and <c>touch</c> all change only timestamps. Used only by
/// <see cref="LocalReplicaEventLoop"/>.
/// </summary>
internal sealed partial class ChangedFileVerifier(
    NodeStore store, ReplicaWorkQueue queue, Func<IScrubReader> readers, ILogger<ChangedFileVerifier> log)
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(5);

    private readonly HashSet<LocalModelKey> _running = [];
    // For each folder, the versions of its files that were found to differ from the model.
    private readonly Dictionary<LocalModelKey, Dictionary<string, UserFileFingerprint>> _different = [];
    private Task _last = Task.CompletedTask;

    public bool IsRunning(Hash256? model) => _running.Any(key => model is null || key.Model == model);

    /// <summary>
    /// Whether a file whose metadata changed must be read to tell if it is intact: its size is the same, and it has not
    /// already failed verification in this state.
    /// </summary>
    public bool IsUndecided(LocalModelKey key, FileChange change) =>
        change.SameSizeStamp is { } stamp && _different.GetValueOrDefault(key)?.GetValueOrDefault(stamp.Path) != stamp;

    /// <summary>Forgets which of a folder's files failed verification, so that they are no longer skipped.</summary>
    public void Reset(LocalModelKey key) => _different.Remove(key);

    /// <summary>
    /// Starts hashing the files for which <see cref="IsUndecided"/> is true, unless the folder is already being read.
    /// Folders are read one at a time. <paramref name="onVerified"/> runs on the loop, with whether any file is intact.
    /// </summary>
    public void Start(
        ModelContent content, LocalModelKey key, IEnumerable<FileChange> changes, Func<bool, Task> onVerified,
        CancellationToken stopping)
    {
        var stamps = changes.Where(change => IsUndecided(key, change)).Select(change => change.SameSizeStamp!).ToList();
        if (stamps.Count == 0 || !_running.Add(key)) return;
        var previous = _last;
        var task = VerifyAsync();
        _last = task;
        queue.Watch(
            key.Model, task, same => onVerified(Save(key, content.Entry.Model, stamps, same)),
            onFailed: () => _running.Remove(key));

        async Task<List<UserFileFingerprint>?> VerifyAsync()
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var thread = new DiskReaderThread("reverify", idle: false);
            var reading = thread.RunAsync(() => FindSame(content, key, stamps, stopping));
            return await InPlaceModelFiles.GetDisk(key.Folder, [.. stamps]).WaitAsync(reading)
                ? await reading : null;
        }
    }

    /// <summary>Stores the new timestamps and inode numbers of the unchanged files; false if there are none.</summary>
    private bool Save(LocalModelKey key, string model, List<UserFileFingerprint> read, List<UserFileFingerprint>? same)
    {
        _running.Remove(key);
        if (same is null || store.Models.Find(key) is not { InPlace: true } local) return false;
        if (!_different.TryGetValue(key, out var different)) _different[key] = different = [];
        foreach (var stamp in read.Except(same)) different[stamp.Path] = stamp;
        if (same.Count == 0) return false;
        var byPath = same.ToDictionary(stamp => stamp.Path);
        store.Models.SaveFiles(key, local.Files.Select(file => byPath.GetValueOrDefault(file.Path, file)));
        LogUnchanged(model, same.Count, key.Folder);
        return true;
    }

    /// <summary>
    /// Returns the files whose contents still match the model's hashes. If the hashes cannot be read, returns null
    /// after 5 s, which delays the next attempt.
    /// </summary>
    private List<UserFileFingerprint>? FindSame(
        ModelContent content, LocalModelKey key, List<UserFileFingerprint> stamps, CancellationToken stopping)
    {
        try
        {
            content = content with { Metainfo = content.Metainfo.WithHashes() };
        }
        catch (PieceHashesUnavailableException)
        {
            stopping.WaitHandle.WaitOne(_retryDelay);
            return null;
        }
        var model = StoredModel.ForUserFiles(key, content);
        var (reader, files) = (readers(), model.Files.All.ToDictionary(file => file.Path));
        return stamps.FindAll(stamp => files.TryGetValue(stamp.Path, out var file)
            && Enumerable.Range(file.FirstPiece, file.Pieces).All(IsIntact));

        bool IsIntact(int piece)
        {
            while (!stopping.IsCancellationRequested)
            {
                var bad = SliceVerifier.Verify(model, piece, reader);
                if (bad?.Fault != PieceFault.TooManyOpenFiles) return bad is null;
                stopping.WaitHandle.WaitOne(_retryDelay);
            }
            return false;
        }
    }

    [LoggerMessage(2024, LogLevel.Information,
        "{Model}: {Files} files in {Folder} have new timestamps but the same contents")]
    private partial void LogUnchanged(string model, int files, string folder);
}
