using System.Threading.RateLimiting;
using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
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
/// <param name="Phase">locating, comparing, checking, copying, fetching, verifying or publishing (moving the files
/// into place).</param>
/// <param name="Bytes">Bytes done in this phase.</param>
/// <param name="TotalBytes">Total bytes in this phase.</param>
/// <param name="Sources">The number of connected peers.</param>
/// <param name="BytesPerSecond">The download rate.</param>
/// <param name="File">The current file; may be empty.</param>
public sealed record RestoreProgress(
    string Phase, long Bytes, long TotalBytes, int Sources, long BytesPerSecond, string File);

/// <summary>
/// A request to restore a model into a folder, given as an absolute path. Empty <c>Files</c> selects all files.
/// <c>SwarmOnly</c> forbids downloading from the model's original URL, even if too few nodes hold it.
/// </summary>
internal sealed record RestoreJob(
    CatalogueEntry Entry, string Folder, ImmutableArray<FileGlob> Files, bool SwarmOnly = false);

/// <summary>The result of a restore.</summary>
/// <param name="Files">The number of verified files in the folder.</param>
/// <param name="Bytes">Their total size.</param>
/// <param name="FetchedBytes">Payload received from peers and origins in this run, including discarded data.</param>
/// <param name="Kept">The number of files that were already present and intact.</param>
/// <param name="Created">Relative paths of the files that this run created.</param>
internal sealed record RestoreOutcome(
    int Files, long Bytes, long FetchedBytes, int Kept, ImmutableArray<string> Created)
{
    /// <summary>The result of checking the files against their Git commit; null without a commit proof.</summary>
    public CommitProofResult? Proof { get; init; }
}

/// <summary>
/// Gets the pieces for a restore, and either writes them through a <see cref="RestorePipeline"/> or streams them to the
/// CLI. The pieces that this node has are read from its own folders, and a separate torrent engine downloads the
/// rest, so local replicas are never modified.
/// </summary>
internal sealed class ModelRestorer(
    SwarmHandle swarm, ModelMetadataProvider contents, ITorrentEngineFactory engines, BandwidthLimiter bandwidth,
    ModelSubscriptionTracker wants, WebSeedRegistry origins, WebSeedProxyServer shim,
    ReplicaPeerConnector holders, IVolumeInspector volumes,
    Clock clock, DaemonOptions options, CommitProofProvider proofs, NodeStore store, DonationLedger ledger,
    ReplicaTable table, StateFolder state, IHostApplicationLifetime lifetime)
{
    private const int MaxListedFiles = 5;

    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    // Each download has its own engine, and the descriptors for those belong to the process.
    private static readonly ConcurrencyLimiter _engineSlots = new(new ConcurrencyLimiterOptions
    {
        PermitLimit = FileDescriptorBudget.Current.Restores,
        QueueLimit = int.MaxValue,
    });

    /// <summary>
    /// The steps that differ between a restore into a staging folder and one streamed to the CLI: how local pieces are
    /// copied, and how the rest are downloaded.
    /// </summary>
    private sealed record FetchPlan(
        ValidatedModelMetadata Content, string StagingFolder,
        Func<LocalPieceReader, Task<LocalPieceCopyResult>> CopyLocal,
        Func<ITorrentEngine, RestoreDownloader> CreateDownloader)
    {
        public bool SwarmOnly { get; init; }

        public IReadOnlyList<string> EngineSettings { get; init; } = [];

        /// <summary>Called when an uncatalogued model turns out to be incomplete on this node.</summary>
        public Action? OnLocalOnlyFailure { get; init; }
    }

    /// <summary>Restores a model, and completes when every file is in place and verified.</summary>
    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public Task<RestoreOutcome> RestoreAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation) =>
        RunUntilStoppedAsync(request.Entry, token => RunAsync(request, report, token), cancellation);

    /// <summary>
    /// Gets a model's metadata, and checks the proof that its files match their Git commit. Used for restores in which
    /// the CLI, not the daemon, writes the files.
    /// </summary>
    /// <exception cref="CommandException">The metadata is unavailable.</exception>
    public Task<(ValidatedModelMetadata Content, CommitProofResult? Proof)> DescribeAsync(
        CatalogueEntry entry, CancellationToken cancellation) => RunUntilStoppedAsync(entry, async token =>
        {
            using var wanted = wants.Subscribe(entry.ModelId);
            var content = await LocateAsync(entry, _ => { }, token);
            return (content, await CheckCommitProofAsync(content, [], "", token));
        }, cancellation);

    /// <summary>
    /// Streams the requested pieces to the CLI, and returns the number of bytes downloaded to do so.
    /// <paramref name="stagingFolder"/> is where the CLI keeps them, and is used only in error messages.
    /// </summary>
    /// <exception cref="CommandException">Data is missing or corrupt, or the state folder is full.</exception>
    public Task<long> SendAsync(
        ValidatedModelMetadata content, PieceSender sender, string stagingFolder, CancellationToken cancellation) =>
        RunUntilStoppedAsync(content.Entry, async token =>
        {
            using var wanted = wants.Subscribe(content.Entry.ModelId);
            var selection = RestoreFileSelection.Create(content, []);
            DownloadedPieceBuffer? buffer = null;
            try
            {
                return await FetchAsync(
                    new FetchPlan(content, stagingFolder, source => sender.SendLocalAsync(source, token), engine =>
                    {
                        buffer = new DownloadedPieceBuffer(content, sender, state, volumes, query => swarm.QueryAsync(
                            core => ModelSourceFinder.GetSlicesWithoutSource(core?.Snapshot, content.Entry.ModelId),
                            query));
                        return new RestoreDownloader(engine, selection, buffer.Staging, clock, _ => { })
                        {
                            Buffer = buffer,
                        };
                    })
                    { EngineSettings = DownloadedPieceBuffer.EngineSettings }, token);
            }
            finally
            {
                buffer?.Dispose();
            }
        }, cancellation);

    /// <summary>Compares the request's folder with the model, without modifying anything.</summary>
    /// <exception cref="CommandException">The model's manifest is unavailable, or no file matches.</exception>
    public async Task<(ImmutableArray<FileVerificationResult> Files, CommitProofResult? Proof)> VerifyAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        using var wanted = wants.Subscribe(request.Entry.ModelId);
        var content = await LocateAsync(request.Entry, report, cancellation);
        var selection = RestoreFileSelection.Create(content, request.Files);
        var results = await new RestorePipeline(request.Folder, volumes, report, cancellation).VerifyAsync(selection);
        var intact = results.Where(file => file.Outcome == FileVerificationStatus.Intact).Select(file => file.File)
            .ToList();
        return (results, intact.Count == 0
            ? null : await CheckCommitProofAsync(content, intact, request.Folder, cancellation));
    }

    /// <summary>Runs part of a model's restore, and ends it with an error for the user if the daemon stops.</summary>
    public async Task<T> RunUntilStoppedAsync<T>(
        CatalogueEntry entry, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        try
        {
            return await work(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException(
                CommandExitCode.Incomplete, "stopping",
                $"the daemon is stopping; once it is running again, run the same command to resume {entry.Model}");
        }
    }

    private async Task<RestoreOutcome> RunAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        using var wanted = wants.Subscribe(request.Entry.ModelId);
        var content = await LocateAsync(request.Entry, report, cancellation);
        var selection = RestoreFileSelection.Create(content, request.Files);
        var outcome = await new RestorePipeline(request.Folder, volumes, report, cancellation).RunAsync(
            selection, (missing, staging) => FetchAsync(missing, request.SwarmOnly, staging, report, cancellation));
        return outcome with
        {
            Proof = await CheckCommitProofAsync(content, selection.Files, request.Folder, cancellation),
        };
    }

    /// <summary>Checks verified files against the model's commit proof; null if it has none.</summary>
    private async Task<CommitProofResult?> CheckCommitProofAsync(
        ValidatedModelMetadata content, IEnumerable<ManifestFile> files, string folder, CancellationToken cancellation)
    {
        if (content.Entry.ProofHash is null) return null;
        var holders = await swarm.GetHoldersAsync(content.Entry.ModelId, cancellation);
        var paths = files.Select(file => file.Path).ToHashSet();
        return await proofs.VerifyAsync(
            content, holders, file => paths.Contains(file.Path) ? Path.Combine(folder, file.Path) : null,
            isHashed: true, cancellation);
    }

    /// <summary>Gets the model's metadata, with retries because a freshly started daemon has no peers yet.</summary>
    private async Task<ValidatedModelMetadata> LocateAsync(
        CatalogueEntry entry, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        report(new RestoreProgress("locating", 0, entry.Bytes, 0, 0, ""));
        var until = clock.Now.MonotonicMs + (await GetTimeoutAsync(cancellation)).TotalMilliseconds;
        using var timer = new PeriodicTimer(_retryInterval, clock.Time);
        while (true)
        {
            var holders = await swarm.GetHoldersAsync(entry.ModelId, cancellation);
            var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
            if (content is not null) return content;
            if (clock.Now.MonotonicMs >= until)
                throw new CommandException(
                    CommandExitCode.Incomplete, "no-metainfo",
                    $"{entry.Model}: {problem}; `weightswarm why {ShellQuoting.Quote(entry.Model)}` shows which " +
                    "nodes hold it");
            await timer.WaitForNextTickAsync(cancellation);
        }
    }

    private Task<TimeSpan> GetTimeoutAsync(CancellationToken cancellation) => swarm.QueryAsync(
        core => TimeSpan.FromMilliseconds((core?.Charter?.Policy.Timings ?? TimingProfile.Real).RestoreTimeoutMs),
        cancellation);

    private Task<long> FetchAsync(
        RestoreFileSelection selection, bool swarmOnly, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var wasEmpty = staging.GetAllocatedBytes() == 0;
        var plan = new FetchPlan(
            selection.Content, staging.Folder,
            source => new LocalPieceCopier(source, selection, staging, report).CopyAsync(cancellation),
            engine => new RestoreDownloader(engine, selection, staging, clock, report))
        {
            SwarmOnly = swarmOnly,
            OnLocalOnlyFailure = wasEmpty ? staging.Delete : null,
        };
        return FetchAsync(plan, cancellation);
    }

    /// <summary>
    /// Copies local pieces to the plan's destination, then downloads the rest. Returns the bytes downloaded.
    /// </summary>
    private async Task<long> FetchAsync(FetchPlan plan, CancellationToken cancellation)
    {
        var entry = plan.Content.Entry;
        var timeout = await GetTimeoutAsync(cancellation);
        var isCatalogued = await swarm.QueryAsync(core => core?.View?.Find(entry.ModelId) is not null, cancellation);
        var local = await CopyLocalAsync();
        if (local.Incomplete.Count == 0) return 0;
        if (!isCatalogued)
        {
            plan.OnLocalOnlyFailure?.Invoke();
            throw CreateLocalOnlyError(entry, local.Incomplete);
        }

        using var slot = await _engineSlots.AcquireAsync(cancellationToken: cancellation);
        await using var own = await Task.Run(() => CreateEngine(plan.EngineSettings), cancellation);
        using var membership = await bandwidth.JoinAsync(own, cancellation);
        using var origin = new WebSeedAttacher(origins, shim, own);
        var fetch = plan.CreateDownloader(own);
        (fetch.Origin, fetch.IsPrivate) = (plan.SwarmOnly ? null : origin, swarm.IsPrivate);
        if (await fetch.RunAsync(
            (key, token) => ConnectAsync(entry.ModelId, local.MissingSlices, own, key, token), timeout, cancellation))
            return fetch.FetchedBytes;
        // This node may have fetched the rest for itself, or got a disk back, in the meantime.
        var last = await CopyLocalAsync();
        if (last.Incomplete.Count == 0) return fetch.FetchedBytes;
        throw await CreateStallErrorAsync(
            entry, plan.StagingFolder, timeout, DescribeStall(fetch, local.FoundDamage || last.FoundDamage),
            cancellation);

        async Task<LocalPieceCopyResult> CopyLocalAsync()
        {
            var folders = await FindLocalFoldersAsync(plan.Content, timeout, cancellation);
            // If no peer can supply a piece, even unrecorded data is worth reading.
            var replica = isCatalogued ? table.Models.GetValueOrDefault(entry.ModelId) : null;
            return await plan.CopyLocal(new LocalPieceReader(plan.Content, folders, replica, timeout));
        }
    }

    private async Task<List<LocalPieceSource>> FindLocalFoldersAsync(
        ValidatedModelMetadata content, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return await Task.Run(() => LocalPieceReader.FindFolders(content, store, ledger), cancellation)
                .WaitAsync(timeout, cancellation);
        }
        catch (TimeoutException)
        {
            // A disk hangs, and the ledger has not noticed yet.
            return [];
        }
    }

    private ITorrentEngine CreateEngine(IReadOnlyList<string> settings) =>
        engines.Create(TorrentEngineHost.CreateTemporaryOptions(options) with { DialsTcp = true, Settings = settings });

    /// <inheritdoc cref="RestoreSourceConnector"/>
    private async Task<bool> ConnectAsync(
        Hash256 model, SliceSet wanted, ITorrentEngine fetcher, string key, CancellationToken cancellation)
    {
        await holders.ConnectAsync(fetcher, key, model, [.. wanted.Slices], cancellation);
        var scarce =
            await swarm.QueryAsync(core => ModelSourceFinder.GetScarceSlices(core?.Snapshot, model), cancellation);
        return wanted.Slices.Any(scarce.Contains);
    }

    private CommandException CreateLocalOnlyError(CatalogueEntry entry, IReadOnlyList<MetainfoFileEntry> files)
    {
        var names = string.Join(", ", files.Take(MaxListedFiles).Select(file => file.Path))
            + (files.Count > MaxListedFiles ? $" and {files.Count - MaxListedFiles} more" : "");
        var away = store.Models.ListFolders(entry.ModelId).Select(m => m.Donation).OfType<Guid>()
            .Select(ledger.GetStatus)
            .FirstOrDefault(status => status?.State == DonatedFolderState.Away);
        return new CommandException(
            CommandExitCode.Incomplete, "incomplete",
            $"{entry.Model} is not in the catalogue, so only this node's files are used, and these are incomplete, " +
            $"damaged or unreadable: {names}. " + (away is not null
                ? $"The donated folder {away.Donation.Path} is unavailable: reconnect its disk and try again"
                : "Restore the other files with --files, or combine the disks of several holders with --from"));
    }

    private async Task<CommandException> CreateStallErrorAsync(
        CatalogueEntry entry, string staging, TimeSpan timeout, string stall, CancellationToken cancellation)
    {
        var missing = await swarm.QueryAsync(
            core => ModelSourceFinder.GetSlicesWithoutSource(core?.Snapshot, entry.ModelId), cancellation);
        var reason = missing.IsEmpty
            ? $"every part is on a node that is online, but {stall}"
            : $"no node that has part {string.Join(", ", missing.Slices.Take(20))} is online " +
                $"(see `weightswarm why {ShellQuoting.Quote(entry.Model)}`)";
        if (origins.Describe(entry) is { Length: > 0 } origin) reason += $"; the origin {entry.Origin} is {origin}";
        return new CommandException(
            CommandExitCode.Incomplete, "incomplete",
            $"{entry.Model} cannot be completed now: no data arrived for {timeout.TotalSeconds:0} s, and {reason}. " +
            $"The partial download is kept in {staging}; run the same command again to resume");
    }

    private static string DescribeStall(RestoreDownloader fetch, bool isOwnCopyDamaged) => fetch switch
    {
        _ when isOwnCopyDamaged =>
            "this node's copy is damaged or unreadable: find and repair the damage with `weightswarm verify`",
        { ReceivedCorruptPiece: true } =>
            "a holder sent damaged data: that node's owner can repair its copy with `weightswarm verify`",
        { Peers: 0 } => "no holder can be reached, directly or through a relay: see `weightswarm doctor`",
        _ => $"no holder is sending data ({fetch.Peers} connected); see the holders' logs",
    };
}
