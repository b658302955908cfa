using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Runs one transfer in the background, and proves and keeps each file as it arrives.</summary>
internal sealed class CopyAttempt : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, CommitFileMatch> _files;
    private readonly ICommitTarget _target;
    private readonly Task<CommandException?> _task;
    private volatile TransferStatus _status = new(0, 0, false, 0, 0);
    private volatile bool _isReserved, _isProving, _isKeeping;
    private TransferStatus? _unread;

    public CopyAttempt(
        FoundCopy copy, List<CommitFileMatch> files, Func<IReadOnlyList<FoundCopy>> listSources,
        ICopyTransfer transfer, ICommitTarget target)
    {
        (_files, _target) = (files.ToDictionary(match => match.File.Path), target);
        _task = RunAsync(transfer, new CopyRequest(copy, [.. files.Select(match => match.File)], target.StagingFolder)
        {
            ListSources = listSources,
            OnArrived = ReceiveAsync,
            Report = status => Volatile.Write(ref _unread, _status = status),
        });
    }

    /// <summary>The files that have arrived. <c>Proved</c> is null for a false one, which has been deleted.</summary>
    public ConcurrentQueue<(ManifestFile Listed, CommitFileMatch? Proved)> Arrivals { get; } = new();

    public TransferStatus Status => _status;

    public bool IsOver => _task.IsCompleted;

    /// <summary>Whether this machine is hashing or waiting for space, for which the holder is not to blame.</summary>
    public bool IsBusy => !_isReserved || _isProving || _status.IsChecking;

    /// <summary>Returns the status if one was reported since the last call.</summary>
    public TransferStatus? TakeStatus() => Interlocked.Exchange(ref _unread, null);

    /// <summary>Ends the transfer. Returns an error that the copy may have caused, and throws any other.</summary>
    public async Task<CommandException?> StopAsync()
    {
        await _stop.CancelAsync();
        return await _task;
    }

    public async ValueTask DisposeAsync()
    {
        await ((Task)StopAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    // A false answer can cause most errors, even a lack of space.
    private static bool EndsDownload(CommandException error) =>
        error.Code is ErrorCode.Cancelled or ErrorCode.Stopped or ErrorCode.Busy or ErrorCode.NetworkChanged;

    private async Task<CommandException?> RunAsync(ICopyTransfer transfer, CopyRequest request)
    {
        try
        {
            await _target.ReserveAsync(request.Files, _stop.Token);
            _isReserved = true;
            await transfer.RunAsync(request, _stop.Token);
            return null;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            return null;
        }
        catch (CommandException e) when (!_isKeeping && !EndsDownload(e))
        {
            return e;
        }
        catch (Exception e) when (!_isKeeping && Disk.IsError(e))
        {
            if (Disk.Classify(e) != DiskError.Full)
                return new CommandException(ErrorCode.Disk, e.Message);
            // A liar's unfinished file would otherwise fill the disk in every run. The copy gets another turn.
            return StagedFiles.DiscardOtherVersions(request.StagingFolder, request.Files) ? null
                : new CommandException(ErrorCode.NoSpace, e.Message);
        }
    }

    private async Task ReceiveAsync(ManifestFile file, string root, CancellationToken cancellation)
    {
        _isProving = true;
        var proved = await CommitFileProver.ProveAsync(root, file.Path, _files[file.Path].Id, cancellation);
        if (proved is null) ScratchFiles.Delete(Path.Combine(root, file.Path));
        else
        {
            proved = proved with { File = proved.File with { PiecesRoot = file.PiecesRoot } };
            // Stays set after a failure: no other copy helps if a proved file cannot be kept.
            _isKeeping = true;
            // A switch of copies must not leave a file in the folder that is not recorded.
            await _target.KeepAsync(proved.File, root, CancellationToken.None);
            _isKeeping = false;
        }
        Arrivals.Enqueue((file, proved));
        if (proved is not null) StagedFiles.Discard(_target.StagingFolder, [file.Path]);
        _isProving = false;
    }
}
