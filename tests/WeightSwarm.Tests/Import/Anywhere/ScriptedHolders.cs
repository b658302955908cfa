using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A holder that sends one file per second while it is online.</summary>
internal sealed record ScriptedHolder(FoundCopy Copy)
{
    public Func<double, bool> IsOnline { get; init; } = _ => true;

    /// <summary>Returns a file's content, or null if it never arrives.</summary>
    public Func<string, byte[]?> Read { get; init; } = TestCommit.Read;

    /// <summary>Bytes per second that it sends without completing anything.</summary>
    public long Trickle { get; init; }

    public ErrorCode? Error { get; init; }
}

/// <summary>
/// The search, transfer, folder and clock of a download. Each delay advances the clock and the transfer at once, on the
/// downloader's own thread, so a run is deterministic.
/// </summary>
internal sealed class ScriptedHolders(NameQuery query)
    : TimeProvider, ICopySearch, ICopyTransfer, ICommitTarget, IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory();
    private ScriptedHolder[] _holders = [];
    private TaskCompletionSource? _nextSecond;
    private TimeSpan _now;

    public NameQuery Query => query;

    public string Folder => Path.Combine(_root.FullName, "files");

    public string StagingFolder => Path.Combine(_root.FullName, "staging");

    public double Seconds => _now.TotalSeconds;

    public TimeSpan? UserTimeout { get; set; }

    public Func<double, bool> IsDhtDown { get; set; } = _ => false;

    public double SlowUntil { get; set; }

    public List<string> Sent { get; } = [];

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public Task<CollectedCommit> CollectAsync(params ScriptedHolder[] holders)
    {
        _holders = holders;
        var downloader = new CommitDownloader(this, this, this, this) { Timeout = UserTimeout };
        // Without the test's synchronisation context, continuations run inline.
        return Task.Run(() => downloader.RunAsync([], CancellationToken.None));
    }

    public override long GetTimestamp() => _now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _now += dueTime;
        Assert.True(_now < TimeSpan.FromHours(1), "the download does not end");
        if (_now.Milliseconds == 0) _nextSecond?.TrySetResult();
        callback(state);
        return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Task SearchAsync(
        IReadOnlyList<IPEndPoint> known, Action<HolderAnswer> report, CancellationToken cancellation)
    {
        if (IsDhtDown(Seconds)) return Task.FromException(CreateError(ErrorCode.NoPeer));
        var isFound = false;
        foreach (var holder in _holders)
        {
            if (Seconds < SlowUntil) report(new(holder.Copy.Holder, HolderStatus.Slow, []));
            else if (!holder.IsOnline(Seconds)) report(new(holder.Copy.Holder, HolderStatus.Silent, []));
            else
            {
                report(new(holder.Copy.Holder, HolderStatus.Answered, [holder.Copy]));
                isFound = true;
            }
        }
        return isFound ? Task.CompletedTask : Task.FromException(CreateError(ErrorCode.NotFound));
    }

    public async Task RunAsync(CopyRequest request, CancellationToken cancellation)
    {
        var asked = Find(request.Copy);
        if (!asked.IsOnline(Seconds)) throw CreateError(ErrorCode.NoMetainfo);
        if (asked.Error is { } code) throw CreateError(code);
        var (left, done, received) = (request.Files.ToList(), 0L, 0L);
        while (left.Count > 0)
        {
            _nextSecond = new TaskCompletionSource();
            await _nextSecond.Task.WaitAsync(cancellation);
            var holder = request.ListSources().Select(Find).Prepend(asked).FirstOrDefault(one => one.IsOnline(Seconds));
            received += holder?.Trickle ?? 0;
            if (holder is not null && left.Find(one => holder.Read(one.Path) is not null) is { } file)
            {
                Write(StagingFolder, file.Path, holder.Read(file.Path)!);
                (done, received) = (done + file.Bytes, received + file.Bytes);
                Sent.Add(file.Path);
                left.Remove(file);
                await request.OnArrived(file, StagingFolder, cancellation);
            }
            request.Report(new TransferStatus(done, received, false, 1, 0));
        }
    }

    public Task ReserveAsync(ImmutableArray<ManifestFile> files, CancellationToken cancellation) =>
        files.Sum(file => file.Bytes) < 1_000_000 ? Task.CompletedTask
            : Task.FromException(new CommandException(ErrorCode.NoSpace, "full"));

    public Task KeepAsync(ManifestFile file, string root, CancellationToken cancellation)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Folder, file.Path))!);
        File.Move(Path.Combine(root, file.Path), Path.Combine(Folder, file.Path));
        return Task.CompletedTask;
    }

    public void ResolveConflict(string path) => throw CreateError(ErrorCode.Exists);

    public void Report(CommitProgress progress) => Assert.InRange(progress.Bytes, 0, progress.TotalBytes);

    public void Dispose() => _root.Delete(recursive: true);

    public static void Write(string root, string path, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, path))!);
        File.WriteAllBytes(Path.Combine(root, path), bytes);
    }

    private static CommandException CreateError(ErrorCode code) => new(code, $"{code}");

    private ScriptedHolder Find(FoundCopy copy) => _holders.Single(holder => holder.Copy.Holder.Equals(copy.Holder));
}
