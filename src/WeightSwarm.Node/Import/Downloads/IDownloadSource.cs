using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Downloads a job's files from one kind of source. Each source also has a planner, which turns its own kind of request
/// into a <see cref="DownloadPlan"/>.
/// </summary>
internal interface IDownloadSource
{
    bool CanDownload(StoredDownloadJob job);

    /// <summary>Whether the job cannot continue until the owner supplies an access token.</summary>
    bool NeedsToken(DownloadJob job, ModelDownloadFolder folder) => false;

    /// <summary>Downloads the files that are still missing, and returns the request that adds the model.</summary>
    /// <exception cref="CommandException">The model is unavailable, or the download folder has disappeared.</exception>
    Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation);
}

/// <summary>A download that is ready to start.</summary>
/// <param name="Job">The job to store.</param>
/// <param name="Access">The source, with the secrets that are not stored.</param>
/// <param name="Files">The files whose hashes are known; those that this node already has need no space.</param>
/// <param name="Prepare">Saves in the download folder what the source needs to start or resume.</param>
internal sealed record DownloadPlan(
    StoredDownloadJob Job, HuggingFaceConnection Access, IReadOnlyList<HuggingFaceFile> Files,
    Action<ModelDownloadFolder> Prepare);

/// <summary>One attempt to download a job's files. Disposal releases the reserved space.</summary>
internal sealed class DownloadAttempt(DownloadJob job, Donation donation, DownloadSpace space) : IDisposable
{
    public DownloadJob Job => job;

    public ModelDownloadFolder Folder { get; } = job.Stored.GetDownloadFolder(donation.Path);

    public DownloadSpace Space => space;

    public SpaceReservation? Reservation { get; private set; }

    /// <summary>Waits for that many free bytes in the donated folder. Call it at most once.</summary>
    public async Task<SpaceReservation> ReserveAsync(long bytes, CancellationToken cancellation) =>
        Reservation = await space.ReserveAsync(job, bytes, cancellation);

    /// <exception cref="CommandException">The folder is no longer donated.</exception>
    public void CheckCanContinue() => space.CheckDonation(job);

    public CommandException CreateFolderGoneError() => new(
        CommandExitCode.Failure, "download-gone",
        $"the partial download of {Job.Stored.Model} has disappeared from '{Folder.Path}': add it again");

    /// <summary>Creates the request that adds the files at <paramref name="path"/> with the job's options.</summary>
    public AddModelRequest CreateAddRequest(string path) =>
        new(path, job.Stored.GetOptions()) { Donation = donation.Id };

    public void Dispose() => Reservation?.Dispose();
}
