using System.Collections.Concurrent;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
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

/// <summary>Finds and frees the donated space that models are downloaded to.</summary>
public sealed class DownloadSpace(
    DonationLedger ledger, NodeStore store, SwarmHandle swarm, IReadOnlyReplicaTable table,
    IReplicaOperations operations, DownloadTakeover takeover)
{
    /// <summary>Left free for folders and recovery metadata by downloads that would fill a donated folder.</summary>
    internal const long SlackBytes = 256 << 10;

    /// <summary>The followed jobs that have been given space, which a handover can free once they end.</summary>
    internal ConcurrentDictionary<DownloadJob, DownloadLayout> Incoming { get; } = new();

    /// <inheritdoc cref="IntakeSpace.IsFollowing"/>
    internal bool IsFollowing => ledger.Intake.IsFollowing;

    /// <summary>How long a job waits before it tries a blocked step again.</summary>
    internal TimeSpan RetryInterval => TimeSpan.FromMilliseconds(swarm.Timings.OriginRetryMs);

    /// <summary>
    /// Chooses a job's donated folder, preferring the one it used before (<paramref name="earlier"/>), or that of a
    /// download whose files it takes over. A hung folder is chosen only if no other has room; the job then waits for
    /// it.
    /// </summary>
    /// <exception cref="CommandException">The donated folders have too little space, even after a handover.</exception>
    internal Donation Choose(DownloadPlan plan, Guid? earlier = null)
    {
        var (wanted, files) = (plan.Job, plan.Files);
        var present = ledger.GetStatus().Where(d => d is { State: DonationState.Present, IsWritable: true })
            .ToList();
        earlier ??= takeover.FindDonation(plan);
        // A download that has already started stays in its donated folder.
        if (present.Find(d => d.Donation.Id == earlier || HasStarted(d.Donation)) is { } started)
            return started.Donation;
        present.RemoveAll(d => d.Donation.Disk.IsHung);
        var layouts = present.OrderByDescending(d => d.AvailableBytes)
            .Select(d => (d.Donation, Layout: CreateLayout(wanted, files, d.Donation)))
            .OrderBy(d => d.Layout.Files.Sum(file => file.MissingBytes)).ToList();
        foreach (var room in ListRoom(wanted))
            foreach (var (donation, layout) in layouts.OrderBy(d => !d.Layout.Fits(room)))
                if (Fit(wanted with { Donation = donation.Id }, layout, room) is not null)
                    return donation;
        var hung = ledger.GetStatus().FirstOrDefault(d => d.Donation is { Disk.IsHung: true, Returning: false }
            && d.Donation.Drain is null && wanted.Bytes <= d.Donation.QuotaBytes - d.UsedBytes);
        return hung?.Donation ?? throw CreateNoRoomError(wanted, hasDonation: present.Count > 0);

        bool HasStarted(Donation donation) =>
            donation.Disk.RunOr(false, () => DiskFiles.FolderExists(wanted.GetDownloadFolder(donation.Path).Files));
    }

    /// <exception cref="CommandException">The rest of the job cannot fit in its donated folder.</exception>
    internal void CheckRoom(StoredDownloadJob job, ModelDownloadFolder folder)
    {
        if (ListRoom(job).Last().TryGetValue(job.Donation, out var room)
            && job.Bytes - folder.GetAllocatedBytes() > room) throw CreateNoRoomError(job, hasDonation: true);
    }

    private CommandException CreateNoRoomError(StoredDownloadJob job, bool hasDonation)
    {
        var free = ListRoom(job).Last().Values.DefaultIfEmpty(0).ToList();
        var reason = hasDonation ? $"no donated folder on this node has more than {ByteSize.Format(free.Max())} free"
            : "this node has no donated folder to store it in";
        if (free.Count > 1 && job.PlacesFilesSeparately)
            reason += $", and its files cannot be divided among the {ByteSize.Format(free.Sum())} in all of them";
        var remedy = "donate more with `weightswarm donate SIZE PATH`";
        if (job.CanSelectFiles) remedy += ", or download only some files with --files";
        return new CommandException(
            ErrorCode.NoRoom, $"{job.Model} needs {ByteSize.Format(job.Bytes)}, but {reason}: {remedy}");
    }

    /// <summary>
    /// Returns an upper limit for the size of a followed model that this node can download, after a handover if
    /// necessary. It changes as disks come and go, and is too low until the stored models are loaded.
    /// </summary>
    internal long GetLargestDownloadBytes() => ledger.GetStatus().Where(d => d.AcceptsSlices)
        .Sum(d => Math.Max(0, GetBytesAfterHandover(d, except: 0) - SlackBytes));

    /// <summary>Returns the donated bytes that a rule keeps free for new publications.</summary>
    internal long GetPublicationBytes() =>
        ledger.GetStatus().Where(d => d.AcceptsSlices).Sum(d => IntakeSpace.GetShare(d.Donation.QuotaBytes));

    /// <summary>Keeps space free for downloads. Once a publication has used it, older models are handed over.</summary>
    internal void KeepHeadroom(bool isFollowing, bool expectsPublications, long nowMs)
    {
        var intake = ledger.Intake;
        (intake.IsFollowing, intake.ExpectsPublications) = (isFollowing, expectsPublications);
        if (expectsPublications && ledger.GetRecentStatus()
            .Any(d => d.AcceptsSlices && d.AvailableBytes < intake.GetPublicationBytes(d.Donation)))
            intake.HandOverUntilMs = nowMs + swarm.Timings.IntentTtlMs;
    }

    /// <summary>
    /// Lists the bytes that a job can have in each donated folder: now, after deleting the trash, and after a handover
    /// if it may cause one.
    /// </summary>
    internal IEnumerable<Dictionary<Guid, long>> ListRoom(StoredDownloadJob job)
    {
        var present = ledger.GetStatus().RemoveAll(d => d.State != DonationState.Present);
        yield return Measure(d => d.AvailableBytes);
        yield return Measure(table.GetUsableBytes);
        if (job.IsFollowed || IsFollowing) yield return Measure(d => GetBytesAfterHandover(d, job.Number));

        Dictionary<Guid, long> Measure(Func<DonationStatus, long> getBytes) => present.ToDictionary(
            d => d.Donation.Id, d => d.IsSuspended ? 0 : Math.Max(0, getBytes(d) - (job.IsFollowed ? SlackBytes : 0)));
    }

    /// <summary>Returns the layout if it fits, or else one that spans donated folders; null if there is none.</summary>
    internal DownloadLayout? Fit(StoredDownloadJob job, DownloadLayout layout, Dictionary<Guid, long> room)
    {
        if (layout.Fits(room)) return layout;
        // Spanning needs symbolic links and holes.
        if (!job.PlacesFilesSeparately || ledger.SplitsDownloads(job.Donation)) return null;
        return layout.Spread(room.Where(d => !ledger.SplitsDownloads(d.Key))
            .ToDictionary(d => d.Key, d => Math.Max(0, d.Value - (job.IsFollowed ? 0 : SlackBytes))));
    }

    /// <summary>Reads where a job's files are. A file on an unavailable disk counts as not started.</summary>
    internal DownloadLayout ReadLayout(
        StoredDownloadJob job, IReadOnlyList<HubFile> files, ModelDownloadFolder folder)
    {
        if (!job.PlacesFilesSeparately)
        {
            var bytes = job.CountBytes(files);
            return new([new("", bytes, Math.Max(0, bytes - folder.GetAllocatedBytes()), job.Donation)], 0);
        }
        var (present, isUnited) = (ledger.GetStatus().RemoveAll(d => d.State != DonationState.Present), false);
        var layout = CreateLayout(job, files.Select(file =>
        {
            var path = folder.Locate(file.Path);
            if (present.FirstOrDefault(d => Paths.IsWithin(path, d.Donation.Path))?.Donation.Id is not { } id
                || DiskFiles.ReadMetadata(path) is not { } stat) return new(
                    file.Path, file.Bytes, file.Bytes, job.Donation);
            // Only the import links such a file, so an interrupted run has already used the space for uniting slices.
            isUnited |= id != job.Donation && stat.Links > 1;
            return new DownloadFile(
                file.Path, file.Bytes, stat.Links > 1 ? 0 : Math.Max(0, file.Bytes - stat.AllocatedBytes), id);
        }));
        return isUnited ? layout with { SliceBytes = 0 } : layout;
    }

    /// <summary>Deletes the symbolic links in a download, except those to its own files on other disks.</summary>
    internal void DeleteStrayLinks(StoredDownloadJob job, ModelDownloadFolder folder)
    {
        var overflows = ledger.GetStatus().Select(d => job.GetDownloadFolder(d.Donation.Path).Overflow).ToList();
        Visit(folder.Files);

        void Visit(string entry)
        {
            if (DiskFiles.ReadLink(entry) is { } target)
            {
                var path = Path.GetRelativePath(folder.Files, entry);
                if (!overflows.Exists(other => target == Path.Combine(other, path))) ScratchFiles.Delete(entry);
            }
            else if (DiskFiles.FolderExists(entry)) Array.ForEach(DiskFiles.ListEntries(entry), Visit);
        }
    }

    /// <summary>Throws if the owner has ended or is ending the donation of one of the job's folders.</summary>
    internal void CheckDonation(DownloadJob job, Guid donation)
    {
        if (ledger.GetStatus(donation) is null or { State: DonationState.Returning })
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
        var path = Disk.Of(file).RunOr(null, () => DiskFiles.ReadLink(file)) ?? file;
        if (ledger.GetStatus().FirstOrDefault(d => Paths.IsWithin(path, d.Donation.Path)) is not { } status) return;
        var scratch = job.GetDownloadFolder(status.Donation.Path).Scratch;
        await PoolFileMover.TryMoveAsync(status, path, scratch, cancellation);
    }

    internal Disk? FindDisk(Guid donation) => ledger.GetStatus(donation)?.Donation.Disk;

    internal bool IsUnwritable(Guid donation) => ledger.GetStatus(donation) is { IsWritable: false };

    /// <summary>Returns the paths of other models' files in a donated folder, by SHA-256.</summary>
    internal ILookup<string, string> GetHeldFiles(Guid donation) => operations.GetHeldFiles(donation);

    internal static CommandException CreateNotDonatedError(DownloadJob job, ErrorCode code) => new(
        code,
        $"{job.Stored.Model} was being downloaded to a folder that is no longer donated: add the model again " +
        "to download it elsewhere");

    private long GetBytesAfterHandover(DonationStatus status, int except)
    {
        var (id, pinned) = (status.Donation.Id, store.Pins.List());
        var incoming = Incoming.Where(job => job.Key.Number != except).SelectMany(job => job.Value.Files)
            .Where(file => file.Donation == id).Sum(file => file.Bytes);
        var held = table.All
            .Where(each => ledger.Intake.IsFollowed(each.Entry.ModelId) && !pinned.Contains(each.Entry.ModelId))
            .Sum(each => each.Held.Slices.Where(slice => each.GetFolder(slice).Donation == id)
                .Sum(each.Entry.GetSliceBytes));
        return Math.Min(status.Donation.QuotaBytes, table.GetUsableBytes(status) + incoming + held);
    }

    /// <summary>Lays a new download out in one folder. Files that other models have there need no space.</summary>
    private DownloadLayout CreateLayout(StoredDownloadJob job, IReadOnlyList<HubFile> files, Donation donation)
    {
        if (files.Count == 0 && !job.PlacesFilesSeparately)
            return new([new("", job.Bytes, job.Bytes, donation.Id)], 0);
        var held = operations.GetHeldFiles(donation.Id);
        if (!job.PlacesFilesSeparately)
        {
            var linked = files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
            return new([new("", job.Bytes, Math.Max(0, job.Bytes - linked), donation.Id)], 0);
        }
        return CreateLayout(job, files.Select(
            file => new DownloadFile(file.Path, file.Bytes, held.Contains(file.Sha256) ? 0 : file.Bytes, donation.Id)));
    }

    private DownloadLayout CreateLayout(StoredDownloadJob job, IEnumerable<DownloadFile> files)
    {
        var sorted = files.Where(file => file.Bytes > 0)
            .OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare)).ToList();
        long pieceBytes = PieceLength.Choose(job.Bytes), maxPieces = job.Bytes / pieceBytes + sorted.Count;
        var policy = swarm.Charter?.Policy ?? ReplicationPolicy.Default;
        return new(sorted, Math.Max(policy.SliceBytes, (maxPieces / SliceLayout.MaxSlices + 1) * pieceBytes));
    }
}
