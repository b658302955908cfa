using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>A running or failed download of another commit, or of other files, of a new job's repository.</summary>
/// <param name="Job">That download.</param>
/// <param name="SharedBytes">The size of the weights that both jobs download.</param>
/// <param name="IsCovered">Whether the new job has each of its weight files, unchanged or in a new version. That is
/// not so for another quantisation, even if the two share a file.</param>
internal sealed record EarlierDownload(StoredDownloadJob Job, long SharedBytes, bool IsCovered)
{
    /// <summary>
    /// Whether the new job is this one without exactly those weights that the hub fails to serve. The retries may go on
    /// for ever, so this job must stop to hand over its other files.
    /// </summary>
    public bool IsStuck { get; init; }

    /// <summary>Whether this job gives way to the new one.</summary>
    public bool IsReplaced => SharedBytes > 0 && (IsCovered || IsStuck);
}

/// <summary>
/// Gives a new download the files that unfinished downloads of the same repository have in common with it. Downloaded
/// bytes belong to the file, not to the commit, so an edit of the model card costs no weights.
/// </summary>
public sealed class DownloadTakeover(DownloadJobStore jobs, DonationLedger ledger, NodeStore store)
{
    /// <summary>Lists the downloads that a plan can take files from, the most useful first.</summary>
    /// <param name="plan">The new download.</param>
    /// <param name="running">The running jobs, which know the files that they fail to get.</param>
    internal List<EarlierDownload> List(DownloadPlan plan, IEnumerable<DownloadJob> running)
    {
        if (!plan.Job.MayKeepPart) return [];
        var others = jobs.List().Where(
            job => job.Model == plan.Job.Model && job.Outcome != JobOutcome.Succeeded && !job.IsSame(plan.Job));
        return
        [
            .. others.Select(job => Compare(job, plan.Files, running.FirstOrDefault(one => one.Number == job.Number)))
                .Where(earlier => earlier.SharedBytes > 0 || AreSuccessiveHeads(earlier.Job, plan.Job))
                .OrderByDescending(earlier => (earlier.SharedBytes, earlier.Job.Number)),
        ];
    }

    /// <summary>
    /// Returns the donated folder of a download whose place a plan takes; null if it needs space of its own.
    /// </summary>
    internal Guid? FindDonation(DownloadPlan plan, IEnumerable<DownloadJob> running)
    {
        return List(plan, running).Find(earlier => AreSuccessiveHeads(earlier.Job, plan.Job) || TakesMostFrom(earlier))
            ?.Job.Donation;

        bool TakesMostFrom(EarlierDownload earlier) =>
            EndsFor(earlier, plan.Job) && earlier.SharedBytes >= plan.Job.Bytes / 2;
    }

    /// <summary>Whether a download has failed, or is stopped for a new job. A rule stops no download here.</summary>
    internal static bool EndsFor(EarlierDownload earlier, StoredDownloadJob next) =>
        earlier.Job.IsFinished || (earlier.IsReplaced && !next.IsFollowed);

    /// <summary>
    /// Moves the common files of a stopped download to a prepared one, with their progress and hashes. Does nothing
    /// if they are in different folders. It may be repeated.
    /// </summary>
    /// <exception cref="IOException">A disk has failed or hangs.</exception>
    internal void MoveFiles(StoredDownloadJob from, StoredDownloadJob to)
    {
        if (from.Donation != to.Donation || Open(from) is not { } source || Open(to) is not { } target) return;
        var available = source.Model.Files.Index().ToLookup(one => GetContent(one.Item), one => one.Index);
        foreach (var (index, file) in target.Model.Files.Index())
            if (GetContent(file) is { } content)
                foreach (var earlier in available[content])
                    TryMove(source, earlier, target, index);
        target.Hashes.Flush();
    }

    // A rule's download of a new head takes the space of its failed one, even if the weights differ.
    private static bool AreSuccessiveHeads(StoredDownloadJob earlier, StoredDownloadJob next) =>
        next.FollowsHead && earlier is { FollowsHead: true, Outcome: JobOutcome.Failed };

    /// <summary>Returns what identifies a file's bytes; null if its hub lists no hash.</summary>
    private static (long Bytes, string Hash)? GetContent(HubFile file)
    {
        var hash = file.Sha256.Length > 0 ? file.Sha256 : file.GitId;
        return hash.Length > 0 ? (file.Bytes, hash) : null;
    }

    // A dataset has no weights, but its data is in LFS files.
    private static List<HubFile> SelectWeights(HubModel model) =>
        model.Files.Where(file => WeightFiles.IsWeights(file.Path, file.Bytes)).ToList() is [_, ..] weights
            ? weights : [.. model.Files.Where(file => file.Sha256.Length > 0)];

    private EarlierDownload Compare(StoredDownloadJob job, IReadOnlyList<HubFile> files, DownloadJob? running)
    {
        if (ReadModel(job) is not { } model) return new(job, SharedBytes: 0, IsCovered: false);
        var contents = files.Select(GetContent).Where(content => content is not null).ToHashSet();
        var paths = files.Select(file => file.Path).ToHashSet();
        var isShared = SelectWeights(model).ToLookup(file => contents.Contains(GetContent(file)));
        var dropped = isShared[false].Select(file => file.Path).Where(path => !paths.Contains(path)).ToHashSet();
        var failing = running?.FailingRanges.Keys.Select(range => range.Path).ToList() ?? [];
        return new(job, isShared[true].Sum(file => file.Bytes), IsCovered: dropped.Count == 0)
        {
            // A failure of a file that both jobs need suggests an outage, which is no reason to give up the others.
            IsStuck = dropped.IsSubsetOf(failing) && !failing.Exists(paths.Contains)
                && paths.IsSubsetOf(model.Files.Select(file => file.Path)),
        };
    }

    private HubModel? ReadModel(StoredDownloadJob job)
    {
        if (ledger.GetDownloadStatus(job.Donation) is not { IsWritable: true, Donation: var donation }) return null;
        return donation.Disk.RunOr(null, () => job.ReadHubModel(donation.Path)) is { Files.IsDefault: false } model
            ? model : null;
    }

    private OpenDownload? Open(StoredDownloadJob job)
    {
        if (ledger.GetDownloadStatus(job.Donation) is not { } status) return null;
        var folder = job.GetDownloadFolder(status.Donation.Path);
        if (folder.ReadModel() is not { Files.IsDefault: false } model) return null;
        var key = DownloadVerifier.CreateKey(job, model);
        return new(folder, model, new(folder.Ranges), key, new(store.ImportHashes, key));
    }

    private static void TryMove(OpenDownload source, int from, OpenDownload target, int to)
    {
        var (oldName, name) = (source.Model.Files[from].Path, target.Model.Files[to].Path);
        var oldPath = source.Folder.Locate(oldName);
        if (DiskFiles.ReadLink(oldPath) is not null) return;
        if (DiskFiles.Exists(target.Folder.Locate(name)) || DiskFiles.ReadStamp(oldPath) is not { } stamp) return;
        var hashes = source.Hashes.Find(new ScannedFile(oldName, oldPath, stamp));

        // The log comes first. After a crash, a log without its file is harmless, but a file without it is refetched.
        target.Log.CopyFrom(source.Log, from, to);
        target.Folder.CreateParent(name);
        var path = target.Folder.Locate(name);
        ScratchFiles.Move(oldPath, path);

        var hasSamePieces = source.Key with { Torrent = "" } == target.Key with { Torrent = "" };
        if (hashes is not null && hasSamePieces && DiskFiles.ReadStamp(path) is { } moved)
            target.Hashes.Record(FileHashJournal.Restamp(hashes, path, moved));
    }

    private sealed record OpenDownload(
        ModelDownloadFolder Folder, HubModel Model, DownloadedRangeLog Log, ImportHashCacheKey Key,
        FileHashJournal Hashes);
}
