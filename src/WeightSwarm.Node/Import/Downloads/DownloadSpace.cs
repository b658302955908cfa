using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Finds, reserves and frees the donated space that models are downloaded to.</summary>
internal sealed class DownloadSpace(
    DonationLedger ledger, IdenticalFileFinder identical, NodeStore store, SwarmHandle swarm, Clock clock)
{
    public const string DonationReturnedCode = "donation-returned";

    private static readonly TimeSpan _evictionInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a job waits before it tries a blocked step again.</summary>
    public TimeSpan RetryInterval => TimeSpan.FromMilliseconds(swarm.Timings.OriginRetryMs);

    /// <summary>
    /// Chooses a job's donated folder, preferring the one it used before (<paramref name="earlier"/>).
    /// </summary>
    /// <exception cref="CommandException">No donated folder has enough free space.</exception>
    public Donation Choose(DownloadPlan plan, Guid? earlier = null)
    {
        var (wanted, files) = (plan.Job, plan.Files);
        var present = ledger.GetStatus().Where(d => d is { State: DonationState.Present, IsWritable: true })
            .ToList();
        // A download that has already started stays in its donated folder.
        if (present.Find(d => d.Donation.Id == earlier
            || Directory.Exists(wanted.GetDownloadFolder(d.Donation.Path).Path)) is { } started)
            return started.Donation;
        var (best, _) = present.Select(d => (Status: d, MissingBytes: wanted.Bytes - CountHeldBytes(files, d.Donation)))
            .Where(d => d.MissingBytes <= GetUsableBytes(d.Status))
            .OrderBy(d => d.MissingBytes > d.Status.AvailableBytes).ThenBy(d => d.MissingBytes)
            .ThenByDescending(d => d.Status.AvailableBytes)
            .FirstOrDefault();
        if (best is not null) return best.Donation;
        var maxFreeBytes = present.Select(GetUsableBytes).DefaultIfEmpty(0).Max();
        throw new CommandException(
            CommandExitCode.NoSpace, "no-room",
            $"{wanted.Model} needs {ByteSize.Format(wanted.Bytes)}, but " + (present.Count == 0
                ? "this node has no donated folder to store it in"
                : $"no donated folder on this node has more than {ByteSize.Format((ulong)maxFreeBytes)} free")
                + ": donate more with `weightswarm donate SIZE`"
                + (wanted.IsTorrent ? "" : ", or download only some files with --files"));
    }

    /// <summary>
    /// Returns the size of the largest followed model that this node can download, if necessary after a handover.
    /// </summary>
    public long GetLargestDownloadBytes() => ledger.GetStatus().Select(GetUsableBytes).DefaultIfEmpty(0).Max();

    public async Task<Donation> WaitForDonationAsync(DownloadJob job, CancellationToken cancellation)
    {
        while (true)
        {
            var status = ledger.GetStatus(job.Stored.Donation)
                ?? throw CreateNotDonatedError(job, CommandExitCode.Failure, "donation-gone");
            if (status.IsWritable) return status.Donation;
            job.Progress.SetWaiting(status.Reason);
            await Task.Delay(RetryInterval, clock.Time, cancellation);
        }
    }

    public async Task<SpaceReservation> ReserveAsync(DownloadJob job, long bytes, CancellationToken cancellation)
    {
        while (true)
        {
            if (ledger.TryReserve(job.Stored.Donation, bytes) is { } reservation) return reservation;
            var hasCache = ledger.Cache.GetBytes(job.Stored.Donation) > 0;
            job.Progress.SetWaiting(
                $"the donated folder does not currently have {ByteSize.Format((ulong)bytes)} of free space"
                + (hasCache ? "; cached parts will be deleted once their copies elsewhere are verified" : ""));
            if (hasCache) ledger.Cache.Request(job.Stored.Donation, bytes);
            await Task.Delay(hasCache ? _evictionInterval : RetryInterval, clock.Time, cancellation);
        }
    }

    /// <summary>Throws if the owner has ended or is ending the donation of the job's folder.</summary>
    public void CheckDonation(DownloadJob job)
    {
        if (ledger.GetStatus(job.Stored.Donation) is null or { State: DonationState.Returning })
            throw CreateNotDonatedError(job, CommandExitCode.Refused, DonationReturnedCode);
    }

    /// <summary>Deletes a job's downloaded files, unless the model was added to the network.</summary>
    public async Task DiscardAsync(StoredDownloadJob stored)
    {
        if (ledger.GetStatus(stored.Donation) is not { IsWritable: true } status) return;
        var folder = stored.GetDownloadFolder(status.Donation.Path);
        await Task.Run(folder.Delete);
        await ledger.RecountAsync(stored.Donation, CancellationToken.None);
    }

    /// <summary>
    /// Returns the model's final folder if an interrupted run had already moved the downloaded files there; otherwise
    /// null.
    /// </summary>
    public string? FindMovedFolder(Guid donation, string torrent) =>
        ModelName.IsCommit(torrent) && !ledger.UsesSliceFiles(donation)
            ? store.Models.List().Where(local => local.Donation == donation)
                .Select(local => Path.Combine(local.Key.Folder, torrent)).FirstOrDefault(Directory.Exists)
            : null;

    public bool IsUnwritable(Guid donation) => ledger.GetStatus(donation) is { IsWritable: false };

    /// <summary>Returns the paths of other models' files in a donated folder, by SHA-256.</summary>
    public ILookup<string, string> GetHeldFiles(Guid donation) => identical.GetHeldFiles(donation);

    private static CommandException CreateNotDonatedError(DownloadJob job, CommandExitCode exit, string code) => new(
        exit, code,
        $"{job.Stored.Model} was being downloaded to a folder that is no longer donated: add the model again " +
        "to download it elsewhere");

    /// <summary>Returns a donated folder's free bytes, plus the bytes of cached data that can be evicted.</summary>
    private long GetUsableBytes(DonationStatus status) =>
        status.AvailableBytes + ledger.Cache.GetBytes(status.Donation.Id);

    /// <summary>Returns the size of the files that the donated folder already has as part of other models.</summary>
    private long CountHeldBytes(IReadOnlyList<HuggingFaceFile> files, Donation donation)
    {
        var held = identical.GetHeldFiles(donation.Id);
        return files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
    }
}
