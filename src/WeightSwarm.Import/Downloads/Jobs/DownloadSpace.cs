using System.Collections.Concurrent;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>Finds and frees the space on this node that models are downloaded to.</summary>
public sealed class DownloadSpace(
    DonationLedger ledger, NodeStore store, SwarmHandle swarm, IReadOnlyReplicaTable table,
    IReplicaOperations operations, DownloadTakeover takeover)
{
    /// <summary>Left free for folders and recovery metadata by downloads that would fill a donated folder.</summary>
    private const long SlackBytes = 256 << 10;

    private const long MaxHeaderBytes = 256 << 20;

    /// <summary>For each running job, the bytes for which this node has reserved no space.</summary>
    internal ConcurrentDictionary<DownloadJob, long> UnreservedBytes { get; } = new();

    /// <summary>How long a job waits before it tries a blocked step again.</summary>
    internal TimeSpan RetryInterval => TimeSpan.FromMilliseconds(swarm.Timings.OriginRetryMs);

    /// <summary>The space for new data in all donated folders, including their trash.</summary>
    internal long FreeBytes => ledger.GetStatus().Sum(table.GetUsableBytes);

    /// <summary>
    /// An upper limit for the size of a followed model that this node can hold in full. It changes as disks come and
    /// go, and is too low until the stored models are loaded.
    /// </summary>
    internal long LargestDownloadBytes =>
        ledger.GetStatus().Select(d => table.GetUsableBytes(d) - SlackBytes).Append(0).Max();

    /// <summary>
    /// Chooses a job's folder. A hub's model that fits nowhere gets the donated folder with the most space, or else the
    /// state folder.
    /// </summary>
    /// <inheritdoc cref="FindRoom" path="/param"/>
    /// <exception cref="CommandException">The job needs space for all of its files, and no folder has it.</exception>
    internal Donation Choose(DownloadPlan plan, Guid? earlier = null)
    {
        if (FindRoom(plan, earlier) is { } whole) return whole;
        if (!plan.Job.MayKeepPart) throw CreateNoRoomError(plan.Job);
        if (HasStarted(plan.Job, ledger.StateDownloads.Donation)) return ledger.StateDownloads.Donation;
        var minBytes = CreateLayout(plan.Files).SmallFileBytes + GetHeaderBytes(plan.Job);
        return (ListPresent().Where(d => !d.Donation.Disk.IsHung && ledger.HasSparseFiles(d.Donation.Id))
            .Where(d => table.GetUsableBytes(d) > minBytes).MaxBy(table.GetUsableBytes)
            ?? ledger.StateDownloads).Donation;
    }

    /// <summary>
    /// Returns the donated folder in which a download has started, or else one with room for all of it; null if there
    /// is none. A hung folder is chosen only if no other has room; the job then waits for it.
    /// </summary>
    /// <param name="plan">The download.</param>
    /// <param name="earlier">The job's previous folder; by default that of a download that it replaces.</param>
    internal Donation? FindRoom(DownloadPlan plan, Guid? earlier = null)
    {
        var (job, present) = (plan.Job, ListPresent());
        earlier ??= takeover.FindDonation(plan, UnreservedBytes.Keys);
        if (present.Find(d => d.Donation.Id == earlier || HasStarted(job, d.Donation)) is { } started)
            return started.Donation;
        var fitting =
            from status in present
            where !status.Donation.Disk.IsHung && status.AcceptsSlices
            let needed = CountNewBytes(plan, status.Donation.Id) + (job.IsFollowed ? SlackBytes : 0)
            where needed <= table.GetUsableBytes(status)
            orderby needed > status.AvailableBytes, needed, status.AvailableBytes descending
            select status;
        var hung = ledger.GetStatus().Where(d => d.Donation is { Disk.IsHung: true, Returning: false, Drain: null }
            && job.Bytes <= d.Donation.QuotaBytes - d.UsedBytes);
        return fitting.Concat(hung).FirstOrDefault()?.Donation;
    }

    /// <summary>Returns a download's size without the files that other models have in a donated folder.</summary>
    internal long CountNewBytes(DownloadPlan plan, Guid donation)
    {
        if (plan.Files.Count == 0) return plan.Job.Bytes;
        var held = operations.GetHeldFiles(donation);
        var linkedBytes = plan.Files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
        return Math.Max(0, plan.Job.Bytes - linkedBytes);
    }

    /// <summary>Returns the bytes that a download in a folder has neither fetched nor found on that disk.</summary>
    internal long CountMissingBytes(DownloadPlan plan, Donation donation) => Math.Min(
        CountNewBytes(plan, donation.Id),
        plan.Job.Bytes - donation.Disk.RunOr(0, plan.Job.GetDownloadFolder(donation.Path).GetAllocatedBytes));

    /// <exception cref="CommandException">The rest of the job cannot fit in its donated folder.</exception>
    internal void CheckRoom(StoredDownloadJob job, ModelDownloadFolder folder)
    {
        if (ledger.GetStatus(job.Donation) is { State: DonationState.Present } status
            && job.Bytes - folder.GetAllocatedBytes() > table.GetUsableBytes(status)) throw CreateNoRoomError(job);
    }

    /// <summary>Says why this node cannot hold a download in full, as a clause.</summary>
    internal string DescribeShortage() => ListPresent() is [_, ..] present
        ? $"no donated folder on this node has more than {ByteSize.Format(present.Max(table.GetUsableBytes))} free"
        : "this node has no donated folder to store it in";

    /// <summary>Reserves bytes in a job's donated folder, deleting trash if needed; null if it has too few.</summary>
    internal async Task<SpaceReservation?> TryReserveAsync(StoredDownloadJob job, long bytes)
    {
        var wanted = bytes + (job.IsFollowed && bytes > 0 ? SlackBytes : 0);
        if (ledger.GetStatus(job.Donation) is not { } status || wanted > table.GetUsableBytes(status)) return null;
        var isFree = wanted <= status.AvailableBytes || await operations.FreeSpaceAsync(job.Donation, wanted);
        return isFree ? ledger.TryReserve(job.Donation, bytes) : null;
    }

    /// <summary>Reserves the space for as much of a hub's model as fits.</summary>
    /// <returns>The leading bytes of each file to keep, by path, and their reservation, which may be null.</returns>
    internal async Task<(Dictionary<string, long> KeptBytes, SpaceReservation? Reservation)> ReservePartAsync(
        StoredDownloadJob job, IReadOnlyList<HubFile> files, IReadOnlyDictionary<string, long> storedBytes)
    {
        if (ledger.GetStatus(job.Donation) is { } before && table.GetUsableBytes(before) > before.AvailableBytes)
            await operations.FreeSpaceAsync(job.Donation, job.Bytes - storedBytes.Values.Sum());
        var freeBytes = ledger.GetStatus(job.Donation)?.AvailableBytes ?? 0;
        var kept = CreateLayout(files).Fit(freeBytes - GetHeaderBytes(job), storedBytes);
        var bytes = DownloadLayout.CountMissingBytes(kept, storedBytes) + GetHeaderBytes(job);
        return (kept, ledger.TryReserve(job.Donation, Math.Min(bytes, freeBytes)));
    }

    /// <summary>
    /// Says why this node lacks the temporary space to hash a model without storing it, as a clause; null if it has it.
    /// </summary>
    internal string? FindTemporaryShortage(StoredDownloadJob job, IReadOnlyList<HubFile> files)
    {
        var bytes = CreateLayout(files).SmallFileBytes;
        if (bytes > DownloadLayout.MaxTemporaryBytes)
            return $"{ByteSize.Format(bytes)} of its files can be inspected only on disk";
        if (ledger.GetStatus(job.Donation) is not null)
            return ledger.HasSparseFiles(job.Donation) ? null : "its disk can store only whole downloads";
        var neededBytes = 2 * (bytes + GetHeaderBytes(job));
        return DiskFiles.GetSpace(Path.GetDirectoryName(ledger.StateDownloads.Donation.Path)!).Free < neededBytes
            ? $"the disk of this node's state folder has less than {ByteSize.Format(neededBytes)} free" : null;
    }

    /// <summary>Throws if the owner has ended or is ending the donation of the job's folder.</summary>
    internal void CheckDonation(DownloadJob job)
    {
        if (ledger.GetDownloadStatus(job.Stored.Donation) is null or { State: DonationState.Returning })
            throw CreateNotDonatedError(job, ErrorCode.DonationReturned);
    }

    /// <summary>
    /// Returns the model's final folder if an interrupted run had already moved the downloaded files there; otherwise
    /// null.
    /// </summary>
    internal string? FindMovedFolder(Guid donation, string torrent) =>
        ModelName.IsCommit(torrent) && !ledger.SplitsDownloads(donation)
            ? store.Models.List()
                .Where(local => local.Donation == donation && store.Models.ListFolders(local.Key.Model).Count == 1)
                .Select(local => Path.Combine(local.Key.Folder, torrent)).FirstOrDefault(DiskFiles.FolderExists)
            : null;

    /// <summary>If a download's file is on a pool, lets it continue on another of the pool's disks.</summary>
    internal async Task MoveOffFullDiskAsync(StoredDownloadJob job, string file, CancellationToken cancellation)
    {
        if (ledger.GetStatus(job.Donation) is not { } status || !Paths.IsWithin(file, status.Donation.Path)) return;
        var scratch = job.GetDownloadFolder(status.Donation.Path).Scratch;
        await PoolFileMover.TryMoveAsync(status, file, scratch, cancellation);
    }

    internal bool IsUnwritable(Guid donation) => ledger.GetStatus(donation) is { IsWritable: false };

    /// <summary>Returns the paths of other models' files in a donated folder, by SHA-256.</summary>
    internal ILookup<string, string> GetHeldFiles(Guid donation) => operations.GetHeldFiles(donation);

    internal static CommandException CreateNotDonatedError(DownloadJob job, ErrorCode code) => new(
        code,
        $"{job.Stored.Model} was being downloaded to a folder that is no longer donated: add the model again " +
        "to download it elsewhere");

    /// <summary>Creates the error for a running job that turns out to need space for all of its files.</summary>
    internal static CommandException CreateOneNodeError(StoredDownloadJob job, string obstacle) => new(
        ErrorCode.NoRoom,
        $"{job.Model} needs {ByteSize.Format(job.Bytes)} on one node, because {obstacle}: donate more with " +
        "`weightswarm donate SIZE PATH`, and add it again");

    /// <summary>Estimates the space for the headers of the files that are not kept.</summary>
    private static long GetHeaderBytes(StoredDownloadJob job) => SlackBytes + Math.Min(job.Bytes / 64, MaxHeaderBytes);

    private static bool HasStarted(StoredDownloadJob job, Donation donation) =>
        donation.Disk.RunOr(false, () => DiskFiles.FolderExists(job.GetDownloadFolder(donation.Path).Files));

    private List<DonationStatus> ListPresent() =>
        [.. ledger.GetStatus().Where(d => d is { State: DonationState.Present, IsWritable: true })];

    private DownloadLayout CreateLayout(IReadOnlyList<HubFile> files) =>
        new(files, (swarm.Charter?.Policy ?? ReplicationPolicy.Default).SliceBytes);

    private CommandException CreateNoRoomError(StoredDownloadJob job)
    {
        var remedy = "donate more with `weightswarm donate SIZE PATH`";
        if (job.CanSelectFiles) remedy += ", or download only some files with --files";
        return new CommandException(
            ErrorCode.NoRoom, $"{job.Model} needs {ByteSize.Format(job.Bytes)}, but {DescribeShortage()}: {remedy}");
    }
}
