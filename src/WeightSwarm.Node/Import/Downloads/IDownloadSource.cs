using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Downloads a job's files from one kind of source: Hugging Face or a torrent.</summary>
internal interface IDownloadSource
{
    /// <summary>Whether the job cannot continue until the owner supplies an access token.</summary>
    bool NeedsToken(DownloadJob job, ModelDownloadFolder folder);

    /// <summary>Downloads the files that are still missing, and returns the request that adds the model.</summary>
    /// <exception cref="CommandException">The model is unavailable, or the download folder has disappeared.</exception>
    Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation);
}

/// <summary>
/// One attempt to download a job's files. <c>ReserveAsync</c> waits for that many free bytes in the donated folder;
/// call it at most once, and leave disposal to <see cref="DownloadJobRunner"/>. <c>CheckCanContinue</c> throws if the
/// download must stop.
/// </summary>
internal sealed record DownloadAttempt(
    DownloadJob Job, Donation Donation, ModelDownloadFolder Folder, Func<long, Task<SpaceReservation>> ReserveAsync,
    Action CheckCanContinue)
{
    public CommandException CreateFolderGoneError() => new(
        CommandExitCode.Failure, "download-gone",
        $"the partial download of {Job.Stored.Model} has disappeared from '{Folder.Path}': add it again");

    /// <summary>Creates the request that adds the files at <paramref name="path"/> with the job's options.</summary>
    public AddModelRequest CreateAddRequest(string path) =>
        new(path, Job.Stored.Model, Job.Stored.Licence, Job.Stored.Revision, Job.Stored.Copies, Job.Stored.Force)
        {
            Donation = Donation.Id,
        };
}
