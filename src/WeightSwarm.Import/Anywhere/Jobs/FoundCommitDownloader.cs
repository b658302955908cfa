using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>
/// Downloads a commit from strangers, and hands on only the files that match its proof. They are added like any other
/// download, so the stranger's entry never reaches the catalogue, and the same files give the same ID.
/// </summary>
internal sealed class FoundCommitDownloader(
    CommitSearches searches, PreservedCommits preserved, LocalHubFiles localFiles, TemporaryEngineFactory engines,
    AttachedFileThrottle throttle, DonationLedger ledger, Clock clock) : IDownloader
{
    private static readonly TimeSpan _forcedTimeout = TimeSpan.FromSeconds(30);

    public bool CanDownload(StoredDownloadJob job) => job is FoundCommitJob;

    public async Task<AddModelRequest> DownloadAsync(DownloadAttempt attempt, CancellationToken cancellation)
    {
        var (job, stored) = (attempt.Job, (FoundCommitJob)attempt.Job.Stored);
        var source = (FoundCommitSource)job.Source;
        var earlier = EarlierFoundDownload.Read(stored, attempt.Folder);
        var wanted = stored.Search ?? earlier?.Search;
        if (wanted is null || !DiskFiles.FolderExists(attempt.Folder.Files)) throw attempt.CreateFolderGoneError();
        var query = wanted.ToQuery(stored.Revision);
        var target = new JobCommitTarget(attempt, source);
        var journal = new SourceJournal(attempt.Folder.SourceJournal);
        job.Progress.Set(AddPhase.Checking, 0, stored.Bytes);
        DiskFiles.CreateFolder(target.Folder);
        if (stored.Search is null && earlier is not null) journal.Record([earlier.Source]);

        var copies = searches.Take(stored) ?? await searches.ListForJobAsync(query, cancellation);
        var loop = new CommitJobLoop(journal, clock.Time)
        {
            Search = ended => searches.ListForJobAsync(query, ended),
            Download = DownloadOnceAsync,
            OnWaiting = paths =>
            {
                attempt.Space.CheckDonation(job);
                target.ReportWaiting(paths.First());
            },
        };
        var collected = source.SkipsAbsentHolders
            ? await DownloadOnceAsync(copies, cancellation) : await loop.RunAsync(copies, cancellation);
        source.HasWaitedForHolder = false;
        if (LacksAllWeights(query, collected.Coverage))
        {
            journal.Clear();
            throw new CommandException(
                ErrorCode.Incomplete,
                $"no weights of {query.Repository} have arrived in full, so nothing was published: the download " +
                $"{MissingFiles.DescribeLack(query, collected.Coverage)}. Run the same command later to resume");
        }
        target.DeleteOthers(collected.Files);
        source.Shortfall = AnywhereAddPlan.FindShortfall(query, collected.Coverage);
        return CreateRequest(attempt, target.Folder, query, collected, journal);

        async Task<CollectedCommit> DownloadOnceAsync(List<FoundCopy> known, CancellationToken ended)
        {
            using var search = new NameSearch(query, engines, clock.Time, throttle.OnReceivedAsync);
            var transfer = new CopyTransfer(search, engines, engines.Network, clock);
            try
            {
                var recorded = new SourceRecordingTransfer(transfer, journal, target.Folder);
                var downloader = new CommitDownloader(search, recorded, target, clock.Time)
                {
                    KnownProofs = await ReuseFilesAsync(attempt, query, target, earlier, ended),
                    Timeout = source.SkipsAbsentHolders ? _forcedTimeout : null,
                };
                return await downloader.RunAsync(known, ended);
            }
            catch (CommandException e) when (e.Code is ErrorCode.NoSpace or ErrorCode.Disk)
            {
                // The job's runner waits for a disk that is full or away.
                throw e.Code == ErrorCode.NoSpace
                    ? new NoSpaceForFileException("", e.Message) : new IOException(e.Message, e);
            }
            finally
            {
                attempt.Release();
                // False files were counted as written, and then deleted.
                if (!ended.IsCancellationRequested) await ledger.RecountAsync(stored.Donation, ended);
            }
        }
    }

    /// <summary>Puts the wanted files that are on this machine into the folder, and returns their proofs.</summary>
    private async Task<List<byte[]>> ReuseFilesAsync(
        DownloadAttempt attempt, NameQuery query, JobCommitTarget target, EarlierFoundDownload? earlier,
        CancellationToken cancellation)
    {
        var copies = await preserved.ListAsync(query, cancellation);
        var proofs = copies.ConvertAll(copy => copy.Proof);
        if (earlier is not null)
        {
            await attempt.Disk.RunAsync(
                () => earlier.MoveFiles(target.Folder, target.StagingFolder, cancellation), Disk.NoLimit);
            proofs.Add(earlier.Saved.Proof);
        }
        if (copies.Count == 0) return proofs;
        var local = await localFiles.OpenAsync(copies[0].Commit.Repository, cancellation);
        await new StoredFileReuser(attempt, target, local)
            .RunAsync(copies.Where(copy => copy.IsHeld).SelectMany(copy => copy.Coverage.Files), cancellation);
        return proofs;
    }

    // Publishing would preserve no model, and would delete the unfinished weights.
    private static bool LacksAllWeights(NameQuery query, CommitCoverage coverage) =>
        !DatasetName.IsDataset(query.Repository) && coverage.MissingWanted.Any(ModelFileNames.IsWeightsName)
        && !coverage.Files.Any(file => ModelFileNames.MayBeWeights(file.Path));

    private static AddModelRequest CreateRequest(
        DownloadAttempt attempt, string folder, NameQuery query, CollectedCommit collected, SourceJournal journal)
    {
        var (revision, extent) = journal.ChooseRevision(query.Commit, collected.Coverage);
        var provenance = attempt.CreateProvenance() with
        {
            Publisher = new(collected.Files.Select(file =>
                new PublisherFile(file.Path, query.Commit, FileChecksum.FromEtag($"{file.Sha256}", "its commit")))),
            // Strangers hand out only public commits, and every file has matched the commit's proof.
            MatchesPublisher = true,
            IsGateKnown = true,
            WasPublic = true,
            MayBeAttached = true,
            MayBeCompletedFromHub = false,
            Extent = extent,
            FetchProof = (_, _, _) => Task.FromResult(GitCommitProof.Parse(collected.Proof)!),
            FallbackLicence = journal.Licence,
            RegistryName = DatasetName.ToSource(query.Repository) ?? "",
        };
        return new(folder, attempt.Job.Stored.GetOptions() with { Revision = revision }) { Provenance = provenance };
    }
}
