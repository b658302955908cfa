using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// Downloads the files of one kind of job. Each kind also has a planner, which turns the user's request
/// into a <see cref="DownloadPlan"/>.
/// </summary>
public interface IDownloader
{
    /// <summary>Whether this downloader handles the job's kind.</summary>
    bool CanDownload(StoredDownloadJob job);

    /// <summary>Whether the job cannot continue until the owner supplies an access token.</summary>
    bool NeedsToken(DownloadJob job, ModelDownloadFolder folder) => false;

    /// <summary>Downloads the files that are still missing, and returns the request that adds the model.</summary>
    /// <exception cref="CommandException">The model is unavailable, or the download folder has disappeared.</exception>
    Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation);

    /// <summary>Adds the downloaded model; returns null if <see cref="ModelAdder"/> is to do so.</summary>
    Task<AddModelResult>? TryAddAsync(
        DownloadAttempt attempt, AddModelRequest request, AddModelProgress progress, CancellationToken cancellation) =>
        null;
}

/// <summary>A download that is ready to start.</summary>
/// <param name="Job">The job to store.</param>
/// <param name="Access">The server, with the secrets that are not stored; null for a torrent.</param>
/// <param name="Files">The files whose hashes are known; those that this node already has need no space.</param>
/// <param name="Prepare">Saves in the download folder what the source needs to start or resume.</param>
public sealed record DownloadPlan(
    StoredDownloadJob Job, HubConnection? Access, IReadOnlyList<HubFile> Files,
    Action<ModelDownloadFolder> Prepare)
{
    /// <summary>Returns a plan that does more once its folder is prepared.</summary>
    internal DownloadPlan Then(Action action) => this with
    {
        Prepare = folder =>
        {
            Prepare(folder);
            action();
        },
    };
}

/// <summary>One attempt to download a job's files. Disposal releases the reserved space.</summary>
public sealed class DownloadAttempt(
    DownloadJob job, Donation donation, DownloadSpace space, DownloadScheduler scheduler) : IDisposable
{
    private readonly CancellationTokenSource _yielded = new();

    internal DownloadJob Job => job;

    internal ModelDownloadFolder Folder { get; } = job.Stored.GetDownloadFolder(donation.Path);

    internal Disk Disk => donation.Disk;

    internal DownloadSpace Space => space;

    /// <summary>The space for the bytes that are kept; null while the job waits, or if it keeps none.</summary>
    internal SpaceReservation? Reservation { get; set; }

    /// <summary>Whether the attempt has got its space.</summary>
    internal bool IsAdmitted { get; set; }

    /// <summary>Released by the scheduler when the files have arrived, so that the link is not left idle.</summary>
    internal IDisposable? Slot { get; set; }

    /// <summary>Cancelled by <see cref="Yield"/>.</summary>
    internal CancellationToken Yielded => _yielded.Token;

    /// <inheritdoc cref="DownloadScheduler.AdmitAsync"/>
    internal Task<Dictionary<string, long>?> ReserveAsync(
        IReadOnlyList<HubFile> files, CancellationToken cancellation, Func<Task<string?>>? findObstacle = null) =>
        scheduler.AdmitAsync(this, files, findObstacle, cancellation);

    /// <summary>Interrupts the attempt in favour of a more urgent download. Safe after disposal.</summary>
    internal void Yield()
    {
        lock (_yielded)
            if (IsAdmitted)
                _ = _yielded.CancelAsync();
    }

    /// <exception cref="CommandException">The folder is no longer donated.</exception>
    internal void CheckCanContinue()
    {
        space.CheckDonation(job);
        if (scheduler.MustYield(job)) Yield();
    }

    internal CommandException CreateFolderGoneError() => new(
        ErrorCode.DownloadGone,
        $"the partial download of {Job.Stored.Model} has disappeared from '{Folder.Path}': add it again");

    /// <summary>Returns the facts that hold for any download in this attempt's folder.</summary>
    internal FileProvenance CreateProvenance() => FileProvenance.ForDownload(donation.Id, Disk);

    /// <summary>Frees the reserved space that was not written.</summary>
    internal void Release()
    {
        Reservation?.Dispose();
        (Reservation, IsAdmitted) = (null, false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Release();
        lock (_yielded) _yielded.Dispose();
    }
}
