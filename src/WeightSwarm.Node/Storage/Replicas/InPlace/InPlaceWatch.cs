using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Sees when an owner's files that are served in place change, shrink, vanish or come back: at once where the system
/// tells (inotify(7)), else (a network volume, a folder far above that is renamed) within a minute, by their stamps.
/// Who has just changed something often goes on, or puts it back: so after a change it looks again soon, then ever
/// more rarely.
/// </summary>
internal sealed partial class InPlaceWatch : BackgroundLoop
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeastGap = TimeSpan.FromMilliseconds(200);

    private const int NoMoreWatches = 28, NoMoreInstances = 24; // ENOSPC and EMFILE of inotify(7)

    private readonly LocalModelStore _models;
    private readonly FetchQueue _custody;
    private readonly InPlaceFindings _findings;
    private readonly Clock _clock;
    private readonly ILogger<InPlaceWatch> _log;
    private readonly Dictionary<WatchedFolder, FileSystemWatcher> _watchers = [];

    // The system would not watch these, and is not asked again in this run: others need its watches, too.
    private readonly ConcurrentDictionary<WatchedFolder, bool> _refused = [];
    private int _moved, _isSaid;

    /// <summary>With what it looks at, and whom it tells.</summary>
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
            // The system's watchers can fall silent after folders were renamed, and say nothing of it.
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

    /// <summary>Waits for word of a change, at most so long; false: there was none.</summary>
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

    /// <summary>Tells custody of every folder in which something is otherwise than it knows; false: of none.</summary>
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
        // Events were lost, or the folder went away.
        else Happened(folder);
    }

    // Stamps are looked at all the same, only less often.
    private void Refused(WatchedFolder folder, Exception problem)
    {
        _refused[folder] = true;
        if (Interlocked.Exchange(ref _isSaid, 1) == 0) LogNotWatched(folder.Path, problem.Message);
    }

    // A watcher of a folder that went away sees nothing of the one that takes its place.
    private void Happened(WatchedFolder folder)
    {
        if (folder.Name.Length > 0) Interlocked.Exchange(ref _moved, 1);
        _custody.SignalInPlace();
    }

    [LoggerMessage(2045, LogLevel.Warning,
        "{Folder} cannot be watched; what cannot is looked at every minute, and not named again: {Problem}")]
    private partial void LogNotWatched(string folder, string problem);
}
