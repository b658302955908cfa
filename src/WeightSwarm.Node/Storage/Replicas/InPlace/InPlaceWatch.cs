using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Detects when in-place files change, shrink, disappear or return: immediately through inotify(7), or otherwise (a
/// network volume, a renamed ancestor folder) within a minute by polling their stamps. One change is often followed by
/// another, so the polling interval starts short after a change and then backs off.
/// </summary>
internal sealed partial class InPlaceWatch : BackgroundLoop
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeastGap = TimeSpan.FromMilliseconds(200);

    private const int NoMoreWatches = 28, NoMoreInstances = 24; // ENOSPC and EMFILE from inotify(7)

    private readonly LocalModelStore _models;
    private readonly FetchQueue _custody;
    private readonly InPlaceFindings _findings;
    private readonly Clock _clock;
    private readonly ILogger<InPlaceWatch> _log;
    private readonly Dictionary<WatchedFolder, FileSystemWatcher> _watchers = [];

    // Folders that could not be watched. They are not retried in this run, because other programs need watches too.
    private readonly ConcurrentDictionary<WatchedFolder, bool> _refused = [];
    private int _moved, _isSaid;

    public InPlaceWatch(
        NodeStore store, FetchQueue custody, InPlaceFindings findings, Clock clock, HostFailure failure,
        ILogger<InPlaceWatch> log)
        : base(failure) =>
        (_models, _custody, _findings, _clock, _log) = (store.Models, custody, findings, clock, log);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var wait = LookAgainAfter;
        var isTold = true;
        while (true)
        {
            var isChanged = Look();
            // Watchers can silently stop working after a folder is renamed.
            if (isChanged && !isTold) Interlocked.Exchange(ref _moved, 1);
            wait = isTold ? LookAgainAfter : TimeSpan.FromTicks(Math.Min(2 * wait.Ticks, LookEvery.Ticks));
            await Task.Delay(LeastGap, _clock.Time, stopping);
            isTold = await IsToldAsync(wait, stopping);
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            foreach (var watcher in _watchers.Values)
                watcher.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Waits for a change notification; returns false on timeout.</summary>
    private async Task<bool> IsToldAsync(TimeSpan wait, CancellationToken stopping)
    {
        using var late = new CancellationTokenSource(wait, _clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stopping);
        try
        {
            await _custody.InPlaceSignals.ReadAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Queues a check for every folder that differs from its last known state. Returns whether there was any.
    /// </summary>
    private bool Look()
    {
        var isChanged = false;
        var locals = _models.List().Where(model => model.InPlace).ToList();
        Watch(locals);
        foreach (var local in locals)
        {
            if (_findings.Are(local.Key, InPlaceFolder.Changes(local.Key.Folder, local.Files))) continue;
            _custody.Post(new FetchQueue.LookInPlace(local.Key));
            isChanged = true;
        }
        return isChanged;
    }

    private void Watch(List<LocalModel> locals)
    {
        var wanted = WatchedFolders.Of(locals);
        var moved = Interlocked.Exchange(ref _moved, 0) != 0;
        foreach (var folder in _watchers.Keys
            .Where(folder => moved || !wanted.Contains(folder) || _refused.ContainsKey(folder)).ToList())
        {
            _watchers.Remove(folder, out var watcher);
            watcher!.Dispose();
        }
        foreach (var folder in wanted)
            if (!_watchers.ContainsKey(folder) && !_refused.ContainsKey(folder) && Directory.Exists(folder.Path))
                Start(folder);
    }

    private void Start(WatchedFolder folder)
    {
        try
        {
            var watcher = new FileSystemWatcher(folder.Path)
            {
                Filter = folder.Name,
                IncludeSubdirectories = folder.WithAllBelow,
                NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName | NotifyFilters.LastWrite
                    | NotifyFilters.Size | NotifyFilters.Attributes,
            };
            watcher.Changed += (_, _) => _custody.SignalInPlace();
            watcher.Created += (_, _) => Happened(folder);
            watcher.Deleted += (_, _) => Happened(folder);
            watcher.Renamed += (_, _) => Happened(folder);
            watcher.Error += (_, error) => Failed(folder, error.GetException());
            watcher.EnableRaisingEvents = true;
            _watchers[folder] = watcher;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            Refused(folder, e);
        }
    }

    private void Failed(WatchedFolder folder, Exception problem)
    {
        if (problem is IOException { HResult: NoMoreWatches or NoMoreInstances }) Refused(folder, problem);
        // Events were lost, or the folder was removed.
        else Happened(folder);
    }

    // The stamps are still polled.
    private void Refused(WatchedFolder folder, Exception problem)
    {
        _refused[folder] = true;
        if (Interlocked.Exchange(ref _isSaid, 1) == 0) LogNotWatched(folder.Path, problem.Message);
    }

    // A watcher on a removed folder does not see the folder that replaces it.
    private void Happened(WatchedFolder folder)
    {
        if (folder.Name.Length > 0) Interlocked.Exchange(ref _moved, 1);
        _custody.SignalInPlace();
    }

    [LoggerMessage(2045, LogLevel.Warning,
        "Cannot watch {Folder}; this and any other unwatchable folders will be checked every minute instead: " +
        "{Problem}")]
    private partial void LogNotWatched(string folder, string problem);
}
