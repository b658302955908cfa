using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Detects when the user's files that are served in place change, shrink, disappear or return: immediately through
/// inotify(7), or otherwise (a network volume, a renamed ancestor folder) within a minute by polling their metadata.
/// One change is often followed by another, so the polling interval starts short after a change and then backs off.
/// </summary>
internal sealed partial class UserFileMonitor(
    NodeStore store, ReplicaWorkQueue queue, UserFileChangeTracker handled, Clock clock,
    ILogger<UserFileMonitor> log) : PeriodicLoop(clock)
{
    private const long MinIntervalMs = 1_000, MaxIntervalMs = 60_000;
    private static readonly TimeSpan _minGap = TimeSpan.FromMilliseconds(200);

    private const int NoMoreWatches = 28, NoMoreInstances = 24; // ENOSPC and EMFILE from inotify(7)

    private readonly Dictionary<WatchedFolder, FileSystemWatcher> _watchers = [];

    // Folders that could not be watched. They are not retried in this run, because other programs need watches too.
    private readonly ConcurrentDictionary<WatchedFolder, bool> _unwatchable = [];
    private int _moved, _hasLogged;
    private long _intervalMs = MinIntervalMs;

    protected override long IntervalMs => _intervalMs;

    /// <summary>Queues a check of each folder that differs from its last known state.</summary>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        var locals = store.Models.List().Where(model => model.InPlace).ToList();
        // Finding the folders reads every link. Any change to a file ends the idle state.
        if (!Clock.IsIdle || Volatile.Read(ref _moved) != 0) UpdateWatchers(locals);
        foreach (var local in locals)
        {
            if (handled.Matches(local.Key, InPlaceModelFiles.FindChanges(local.Key.Folder, local.Files))) continue;
            queue.Post(new ReplicaWorkQueue.CheckUserFilesRequest(local.Key));
            // No watcher signalled this change. They can silently stop working after a folder is renamed.
            if (_intervalMs > MinIntervalMs) Interlocked.Exchange(ref _moved, 1);
        }
        return Task.CompletedTask;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            foreach (var watcher in _watchers.Values)
                watcher.Dispose();
        base.Dispose(disposing);
    }

    protected override async Task WaitAsync(CancellationToken stopping)
    {
        await Task.Delay(_minGap, Clock.Time, stopping);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(IntervalMs), Clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            await queue.InPlaceSignals.ReadAsync(linked.Token);
            _intervalMs = MinIntervalMs;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            _intervalMs = Math.Min(2 * _intervalMs, MaxIntervalMs);
        }
    }

    private void UpdateWatchers(List<LocalModelFolder> locals)
    {
        var wanted = FoldersToWatchSelector.List(locals);
        var moved = Interlocked.Exchange(ref _moved, 0) != 0;
        foreach (var folder in _watchers.Keys
            .Where(folder => moved || !wanted.Contains(folder) || _unwatchable.ContainsKey(folder)).ToList())
        {
            _watchers.Remove(folder, out var watcher);
            watcher!.Dispose();
        }
        foreach (var folder in wanted)
            if (!_watchers.ContainsKey(folder) && !_unwatchable.ContainsKey(folder)
                && Disk.Of(folder.Path).RunOr(false, () => DiskFiles.FolderExists(folder.Path)))
                StartWatcher(folder);
    }

    private void StartWatcher(WatchedFolder folder)
    {
        try
        {
            var watcher = new FileSystemWatcher(folder.Path)
            {
                Filter = folder.Name,
                IncludeSubdirectories = folder.IsRecursive,
                NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName | NotifyFilters.LastWrite
                    | NotifyFilters.Size | NotifyFilters.Attributes,
            };
            watcher.Changed += (_, _) => queue.SignalInPlace();
            watcher.Created += (_, _) => OnEntryChanged(folder);
            watcher.Deleted += (_, _) => OnEntryChanged(folder);
            watcher.Renamed += (_, _) => OnEntryChanged(folder);
            watcher.Error += (_, error) => OnWatcherError(folder, error.GetException());
            Disk.Of(folder.Path).Run(() => watcher.EnableRaisingEvents = true, Disk.SlowSeconds);
            _watchers[folder] = watcher;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            OnWatchRejected(folder, e);
        }
    }

    private void OnWatcherError(WatchedFolder folder, Exception problem)
    {
        if (problem is IOException { HResult: NoMoreWatches or NoMoreInstances }) OnWatchRejected(folder, problem);
        // Events were lost, or the folder was removed.
        else OnEntryChanged(folder);
    }

    // The stamps are still polled.
    private void OnWatchRejected(WatchedFolder folder, Exception problem)
    {
        _unwatchable[folder] = true;
        if (Interlocked.Exchange(ref _hasLogged, 1) == 0) LogNotWatched(folder.Path, problem.Message);
    }

    // A watcher on a removed folder does not see the folder that replaces it.
    private void OnEntryChanged(WatchedFolder folder)
    {
        if (folder.Name.Length > 0) Interlocked.Exchange(ref _moved, 1);
        queue.SignalInPlace();
    }

    [LoggerMessage(2045, LogLevel.Warning,
        "Cannot watch {Folder}; this and any other unwatchable folders will be checked every minute instead: " +
        "{Problem}")]
    private partial void LogNotWatched(string folder, string problem);
}
