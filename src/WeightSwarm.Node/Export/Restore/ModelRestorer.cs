using System.Threading.RateLimiting;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>Progress of a restore.</summary>
/// <param name="Phase">locating, comparing, checking, fetching, verifying or publishing.</param>
/// <param name="Bytes">Bytes done in this phase.</param>
/// <param name="TotalBytes">Total bytes in this phase.</param>
/// <param name="Sources">The number of peers that it is fetching from.</param>
/// <param name="BytesPerSecond">The download rate.</param>
/// <param name="File">The current file; may be empty.</param>
public sealed record RestoreProgress(
    string Phase, long Bytes, long TotalBytes, int Sources, long BytesPerSecond, string File);

/// <summary>
/// A request to restore a model into a folder, given as an absolute path. Empty <c>Files</c> selects all files.
/// <c>SwarmOnly</c> forbids downloading from the model's original URL, even if too few nodes hold it.
/// </summary>
internal sealed record RestoreJob(
    Entry Entry, string Folder, ImmutableArray<FileGlob> Files, bool SwarmOnly = false);

/// <summary>The result of a restore.</summary>
/// <param name="Files">The number of verified files in the folder.</param>
/// <param name="Bytes">Their total size.</param>
/// <param name="FetchedBytes">Payload received in this run, including discarded data.</param>
/// <param name="Kept">The number of files that were already present and intact.</param>
/// <param name="Created">Relative paths of the files that this run created.</param>
internal sealed record RestoreOutcome(
    int Files, long Bytes, long FetchedBytes, int Kept, ImmutableArray<string> Created)
{
    /// <summary>The result of checking the files against their Git commit; null if there is no commit proof.</summary>
    public CommitProofResult? Proof { get; init; }
}

/// <summary>
/// Restores a model as plain files. A separate BitTorrent engine downloads into a staging folder inside the target,
/// treating this node like any other peer, so local replicas are never touched. Every file is then re-read and checked
/// against its SHA-256 before it is moved to its final name. The staging folder is kept after a failure so that the
/// next attempt resumes. Intact files already in the target are kept.
/// </summary>
internal sealed class ModelRestorer(
    SwarmCoreWorkQueue inbox, ModelMetadataProvider contents, TorrentEngineHost engine, ITorrentEngineFactory engines,
    BandwidthLimiter bandwidth,
    AwaitedModelTracker wants, DownloadOriginTracker origins, WebSeedProxyServer shim,
    HolderConnector holders, IVolumeInspector volumes,
    Clock clock, DaemonOptions options, CommitProofProvider proofs, NodeStore store, DonationLedger ledger,
    ReplicaTable table, WorkPauseGate gate, IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    // Each download has its own engine, and the descriptors for those belong to the process.
    private static readonly ConcurrencyLimiter _engineSlots = new(new ConcurrencyLimiterOptions
    {
        PermitLimit = DescriptorBudget.Current.Restores,
        QueueLimit = int.MaxValue,
    });

    /// <summary>Restores a model, and completes when every file is in place and verified.</summary>
    /// <exception cref="ControlException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public async Task<RestoreOutcome> RestoreAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        try
        {
            return await RunAsync(request, report, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ControlException(
                ControlExit.Incomplete, "stopping",
                "the daemon is stopping; once it is running again, run the same command to resume " +
                $"{request.Entry.Model}");
        }
    }

    /// <summary>Compares the folder with the model, without modifying anything.</summary>
    /// <exception cref="ControlException">The model's manifest is unavailable, or no file matches.</exception>
    public async Task<(ImmutableArray<FileVerificationResult> Files, CommitProofResult? Proof)> VerifyAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        using var wanted = wants.AddInterest(request.Entry.ModelId);
        var content = await LocateAsync(request.Entry, report, cancellation);
        var selection = RestoreFileSelection.Create(content, request.Files);
        var verdicts = await ManifestFileVerifier.VerifyAsync(
            request.Folder, selection.Files, CreateVerifyProgress(report), cancellation);
        var intact = verdicts.Where(file => file.Outcome == FileVerificationStatus.Intact).Select(file => file.File)
            .ToList();
        return (verdicts, intact.Count == 0
            ? null : await CheckCommitProofAsync(content, intact, request.Folder, cancellation));
    }

    private async Task<RestoreOutcome> RunAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        using var wanted = wants.AddInterest(request.Entry.ModelId);
        var content = await LocateAsync(request.Entry, report, cancellation);
        var selection = RestoreFileSelection.Create(content, request.Files);
        var intact = await RestoreTargetFolderCheck.FindIntactAsync(selection, request.Folder, report, cancellation);
        var missing = selection.Except(intact);
        var fetched = 0L;
        if (missing.Indexes.Length > 0
            || Directory.Exists(RestoreStagingFolder.GetFolder(request.Entry, request.Folder)))
        {
            using var staging = RestoreStagingFolder.Open(request.Entry, request.Folder);
            CheckSpace(missing, staging, request.Folder);
            fetched = await FetchAndVerifyAsync(missing, request.SwarmOnly, staging, report, cancellation);
            report(new RestoreProgress("publishing", missing.Bytes, missing.Bytes, 0, 0, ""));
            await Task.Run(() => Publish(missing, staging, request.Folder), CancellationToken.None);
        }
        return new RestoreOutcome(
            selection.Indexes.Length, selection.Bytes, fetched, intact.Count,
            [.. missing.Files.Select(file => file.Path)])
        {
            Proof = await CheckCommitProofAsync(content, selection.Files, request.Folder, cancellation),
        };
    }

    /// <summary>
    /// Checks files that have already been hashed against the model's Git commit; returns null if it has no commit
    /// proof.
    /// </summary>
    private async Task<CommitProofResult?> CheckCommitProofAsync(
        ValidatedModelMetadata content, IEnumerable<ManifestFile> files, string folder, CancellationToken cancellation)
    {
        if (content.Entry.ProofHash is null) return null;
        var holders = await inbox.QueryAsync(
            core => ModelSourcePeerFinder.GetHolders(core, content.Entry.ModelId), cancellation);
        var paths = files.Select(file => file.Path).ToHashSet();
        return await proofs.VerifyAsync(
            content, holders, file => paths.Contains(file.Path) ? Path.Combine(folder, file.Path) : null,
            isHashed: true, cancellation);
    }

    /// <summary>Gets the model's metadata, with retries because a freshly started daemon has no peers yet.</summary>
    private async Task<ValidatedModelMetadata> LocateAsync(
        Entry entry, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        report(new RestoreProgress("locating", 0, entry.Bytes, 0, 0, ""));
        var until = clock.Now.MonotonicMs + (await GetTimeoutAsync(cancellation)).TotalMilliseconds;
        using var timer = new PeriodicTimer(_retryInterval, clock.Time);
        while (true)
        {
            var holders = await inbox.QueryAsync(
                core => ModelSourcePeerFinder.GetHolders(core, entry.ModelId), cancellation);
            var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
            if (content is not null) return content;
            if (clock.Now.MonotonicMs >= until)
                throw new ControlException(
                    ControlExit.Incomplete, "no-metainfo",
                    $"{entry.Model}: {problem}; `weightswarm why {ShellQuoting.Quote(entry.Model)}` shows which " +
                    $"nodes " +
                    $"hold it");
            await timer.WaitForNextTickAsync(cancellation);
        }
    }

    private Task<TimeSpan> GetTimeoutAsync(CancellationToken cancellation) => inbox.QueryAsync(
        core => TimeSpan.FromMilliseconds((core?.Charter?.Policy.Timings ?? Timings.Real).RestoreTimeoutMs),
        cancellation);

    private void CheckSpace(RestoreFileSelection selection, RestoreStagingFolder staging, string folder)
    {
        var free = volumes.GetVolume(staging.Folder)?.FreeBytes ?? long.MaxValue;
        if (free >= selection.Bytes - staging.GetAllocatedBytes()) return;
        throw new ControlException(
            ControlExit.NoSpace, "no-space",
            $"{selection.Content.Entry.Model} needs {Core.Common.Values.ByteSize.Format(selection.Bytes)}, but " +
            $"{folder} has {Core.Common.Values.ByteSize.Format(free)} free; free some space or restore to another " +
            "volume");
    }

    /// <summary>
    /// Fetches and verifies the files. If verification fails, rehashes all staged data and retries once, because after
    /// a system crash the saved progress may include data that never reached the disk.
    /// </summary>
    private async Task<long> FetchAndVerifyAsync(
        RestoreFileSelection selection, bool swarmOnly, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var fetched = await FetchAsync(selection, swarmOnly, staging, report, cancellation);
        if (await FindFirstFaultAsync(selection, staging, report, cancellation) is null) return fetched;
        staging.ForgetVerified();
        fetched += await FetchAsync(selection, swarmOnly, staging, report, cancellation);
        if (await FindFirstFaultAsync(selection, staging, report, cancellation) is not { } bad) return fetched;
        throw new ControlException(
            ControlExit.VerificationFailed, "verification-failed",
            $"{selection.Content.Entry.Model}: {bad.Detail}, although every piece matches its hash in the .torrent; " +
            $"no files were restored, and the downloaded data is in {staging.Folder}");
    }

    private async Task<long> FetchAsync(
        RestoreFileSelection selection, bool swarmOnly, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        if (selection.Bytes == 0) return 0;
        var entry = selection.Content.Entry;
        var isHeld = table.FindShared(entry)?.Held.Count == entry.Slices;
        // A paused engine serves nobody, not even this restore.
        var isLocalOnly = gate.IsPaused && isHeld
            || await inbox.QueryAsync(core => core?.View?.Find(entry.ModelId) is null, cancellation);
        // A transfer between this daemon's engines would count towards the monthly cap, as upload and as download.
        if (isLocalOnly || isHeld && (await bandwidth.CountTrafficAsync(cancellation)).CapBytes > 0)
        {
            var copier = new LocalRestoreCopier(store, ledger) { KeepsStaging = !isLocalOnly };
            try
            {
                await Task.Run(() => copier.Copy(selection, staging, report, cancellation), cancellation);
                return 0;
            }
            catch (ControlException) when (!isLocalOnly)
            {
                // The local copy is damaged, so other nodes must supply the rest.
            }
        }
        var timeout = await GetTimeoutAsync(cancellation);
        using var slot = await _engineSlots.AcquireAsync(cancellationToken: cancellation);
        await using var own = await Task.Run(CreateEngine, cancellation);
        using var membership = await bandwidth.JoinAsync(own, cancellation);
        using var origin = new DownloadOriginWebSeed(origins, shim, own);
        var fetch = new RestoreDownloader(own, selection, staging, clock, report)
        {
            Origin = swarmOnly ? null : origin,
            IsPrivate = await inbox.IsPrivateAsync(cancellation),
        };
        if (await fetch.RunAsync((key, token) => GetSourcesAsync(selection, own, key, token), timeout, cancellation))
            return fetch.FetchedBytes;
        throw await CreateStallErrorAsync(entry, staging.Folder, timeout, fetch, cancellation);
    }

    private ITorrentEngine CreateEngine() => engines.Create(TorrentEngineHost.CreateTemporaryOptions(options));

    /// <summary>Connects to the holders. Returns this daemon, which serves its own data, as another source.</summary>
    private async Task<RestoreDownloadSources> GetSourcesAsync(
        RestoreFileSelection selection, ITorrentEngine fetcher, string key, CancellationToken cancellation)
    {
        var model = selection.Content.Entry.ModelId;
        await holders.ConnectAsync(fetcher, key, model, [.. selection.GetSlices()], cancellation);
        var (underReplicated, held) = await inbox.QueryAsync(core => (
            ModelSourcePeerFinder.GetScarceSlices(core, model),
            core?.Held.GetValueOrDefault(model) ?? SliceSet.Empty), cancellation);
        return new RestoreDownloadSources(
            [new IPEndPoint(options.LocalAddress, engine.Engine.ListenPort)],
            selection.GetSlices().Any(slice => underReplicated.Contains(slice) && !held.Contains(slice)));
    }

    private async Task<ControlException> CreateStallErrorAsync(
        Entry entry, string staging, TimeSpan timeout, RestoreDownloader fetch, CancellationToken cancellation)
    {
        var missing = await inbox.QueryAsync(
            core => ModelSourcePeerFinder.GetSlicesWithoutSource(core, entry.ModelId), cancellation);
        var reason = missing.IsEmpty
            ? $"every part has an online holder, but {DescribeStall(fetch)}"
            : $"no node that has part {string.Join(", ", missing.Slices.Take(20))} is online " +
                $"(see `weightswarm why {ShellQuoting.Quote(entry.Model)}`)";
        if (origins.Describe(entry) is { Length: > 0 } origin) reason += $"; the origin {entry.Origin} is {origin}";
        return new ControlException(
            ControlExit.Incomplete, "incomplete",
            $"{entry.Model} cannot be completed now: no data arrived for {timeout.TotalSeconds:0} s, and {reason}. " +
            "The " +
            $"partial download is kept in {staging}; run the same command again to resume");
    }

    private static string DescribeStall(RestoreDownloader fetch) => fetch switch
    {
        { ReceivedCorruptPiece: true } =>
            "a copy is damaged: its owner can find and repair it with `weightswarm verify`",
        { Peers: 0 } => "no holder can be reached, directly or through a relay: see `weightswarm doctor`",
        _ => $"no holder is sending data ({fetch.Peers} connected); see the holders' logs",
    };

    private static async Task<FileVerificationResult?> FindFirstFaultAsync(
        RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var root = Path.Combine(staging.Files, selection.Content.Metainfo.Name);
        CreateEmptyFiles(selection.Files, root);
        var verdicts = await ManifestFileVerifier.VerifyAsync(
            root, selection.Files, CreateVerifyProgress(report), cancellation);
        return verdicts.FirstOrDefault(v => v.Outcome != FileVerificationStatus.Intact);
    }

    private static SynchronousProgress CreateVerifyProgress(Action<RestoreProgress> report) =>
        new(p => report(new RestoreProgress("verifying", p.Bytes, p.TotalBytes, 0, 0, p.File)));

    /// <summary>Creates the empty files, which have no pieces and so are never sent by a peer.</summary>
    private static void CreateEmptyFiles(ImmutableArray<ManifestFile> files, string root)
    {
        foreach (var file in files.Where(f => f.Bytes == 0))
        {
            var path = Path.Combine(root, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path)) File.Create(path).Dispose();
        }
    }

    internal static void Publish(RestoreFileSelection selection, RestoreStagingFolder staging, string folder)
    {
        var root = Path.Combine(staging.Files, selection.Content.Metainfo.Name);
        var published = RestoredFileMover.Publish(root, folder, selection.Files);
        if (published.Outcome != RestoreMoveStatus.Complete) throw new ControlException(
            published.Outcome switch
            {
                RestoreMoveStatus.Collision => ControlExit.Refused,
                RestoreMoveStatus.NoSpace => ControlExit.NoSpace,
                _ => ControlExit.Failure,
            },
            published.Outcome switch
            {
                RestoreMoveStatus.Collision => "exists",
                RestoreMoveStatus.NoSpace => "no-space",
                _ => "publish",
            }, published.Reason);
        staging.Delete();
    }

    /// <summary>Reports progress synchronously on the caller's thread, so that updates arrive in order.</summary>
    private sealed class SynchronousProgress(Action<FileHashProgress> report) : IProgress<FileHashProgress>
    {
        public void Report(FileHashProgress value) => report(value);
    }
}
