using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Keeps each stored model's recovery metadata up to date: the files that let it be restored from its disk alone.
/// Accesses the disk only when a model is loaded, when its catalogue entry changes or a file that it lacks arrives, and
/// once a day to detect damage.
/// </summary>
internal sealed class RecoveryMetadataUpdateLoop(
    RecoveryMetadataWriter writer, IReadOnlyReplicaTable table, DonationLedger ledger, NodeStore store,
    SwarmHandle swarm, Clock clock) : PeriodicLoop(clock), IModelFolderObserver, IDiagnosticSource
{
    // A pass looks at every model, so the interval grows with their number, up to one planning interval.
    private const long MinIntervalMs = 5000, IntervalMsPerModel = 30;
    private const int PlansPerRetry = 10;

    private static readonly TimeSpan _finalPassTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Guid, SemaphoreSlim> _locks = new();
    private readonly ConcurrentDictionary<(IReadOnlyReplica Replica, IReadOnlyReplicaFolder Folder),
        MetadataWriteAttempt> _attempts = new();
    private long _contentChanges;

    /// <summary>
    /// The inputs of a model's recovery metadata, which is checked on disk whenever one changes. <c>Pass</c> rises
    /// once a day to force a check.
    /// </summary>
    private sealed record RecoveryMetadataVersion(
        ModelContent Content, CatalogueEntry? Stored, SignedCatalogueEntry? Signed, long Pass);

    private sealed record MetadataWriteAttempt(RecoveryMetadataVersion Inputs, MetadataWriteResult Outcome, long AtMs)
    {
        /// <summary>The number of changes to the state folder when the awaited files were last looked for.</summary>
        public long ContentChanges { get; set; } = -1;
    }

    public async Task OnCreatedAsync(
        ModelContent content, Guid donation, string saveFolder, CancellationToken stopping)
    {
        var signed = (await FindSignedAsync([content.Entry.ModelId], stopping))[content.Entry.ModelId];
        // The next pass retries and reports a failure.
        var outcome =
            await RunLockedAsync(donation, () => writer.Write(content, donation, saveFolder, signed), stopping);
        // The slices could otherwise fill the folder before the next pass.
        if (outcome.AwaitedBytes > 0 && ledger.GetStatus(donation) is { } status)
            ledger.SetMetadataBacklog(donation, status.MetadataBacklogBytes + outcome.AwaitedBytes);
    }

    /// <summary>Hashes and repairs a model's metadata on each available disk, and returns the bad files.</summary>
    public async Task<List<BadFile>> VerifyAsync(Hash256 model, CancellationToken cancellation)
    {
        if (table.Find(model) is not { InPlace: false } replica) return [];
        var signed = (await FindSignedAsync([model], cancellation))[model];
        List<BadFile> bad = [];
        foreach (var folder in replica.Folders)
        {
            if (ledger.GetStatus(folder.Donation!.Value) is null or { State: DonationState.Away }) continue;
            var outcome = await WriteAsync(replica, folder, GetInputs(replica, signed), hashesAll: true, cancellation);
            bad.AddRange(outcome.Bad);
            if (outcome.Error is { } error)
                bad.Add(new BadFile(null, folder.SaveFolder, $"it cannot be replaced: {error}"));
        }
        return bad;
    }

    /// <summary>
    /// Changes a model's metadata while nothing else writes it, and has it checked in the next pass. Returns the result
    /// of <paramref name="change"/>, or false if the disk fails.
    /// </summary>
    public async Task<bool> TryChangeAsync(
        Guid donation, string saveFolder, Func<bool> change, CancellationToken cancellation)
    {
        var isChanged = false;
        await RunLockedAsync(donation, () =>
        {
            isChanged = change();
            return new();
        }, cancellation);
        foreach (var key in _attempts.Keys.Where(key => key.Folder.SaveFolder == saveFolder))
            _attempts.TryRemove(key, out _);
        return isChanged;
    }

    public async Task OnDeletingAsync(Guid donation, CancellationToken stopping)
    {
        await RunLockedAsync(donation, () => new(), stopping);
        // History that is deleted with its model must not count as free space twice.
        var remaining = table.All.SelectMany(replica => replica.Folders).Where(folder => folder.Donation == donation);
        ledger.TrimHistory(donation, remaining.Select(folder => folder.SaveFolder));
    }

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        _attempts.Where(
            pair => pair.Value.Outcome.Error is not null && pair.Key.Replica.IsLoadedFrom(pair.Key.Folder))
            .DistinctBy(pair => pair.Key.Folder.Donation)
            .Select(pair => Describe(pair.Key.Replica, pair.Key.Folder.SaveFolder, pair.Value.Outcome.Error!));

    private static Diagnostic Describe(IReadOnlyReplica replica, string folder, string error) => new(
        DiagnosticKinds.FilesRefused, DonationStructure.GetMetadataFolder(folder, ""),
        $"The recovery metadata of {replica.Entry.Model} cannot be written: {error}",
        Disk.Of(folder).RunOr(null, () => FileAccessCheck.FindUnwritable(folder)) is { } path
            ? $"To fix this, {DonationStructure.SuggestAccess(folder, path)}"
            : $"Check `sudo dmesg`{ContainerEnvironment.OnHost} for disk errors");

    protected override long IntervalMs =>
        Math.Min(swarm.Timings.PlanMs, Math.Max(MinIntervalMs, table.Count * IntervalMsPerModel));

    protected override long IdleIntervalMs => PlansPerRetry * swarm.Timings.PlanMs;

    protected override void OnStarting() => store.Content.Changed += _ => Interlocked.Increment(ref _contentChanges);

    // An entry may have been signed since the last pass, and this daemon may never start again.
    protected override async Task FinishAsync()
    {
        using var timeout = new CancellationTokenSource(_finalPassTimeout, Clock.Time);
        await Task.Run(() => RunOnceAsync(timeout.Token), timeout.Token).WaitAsync(timeout.Token);
    }

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var models = table.All.Where(replica => !replica.InPlace).ToList();
        var signed = await FindSignedAsync([.. models.Select(replica => replica.Entry.ModelId)], stopping);
        var folders = models.SelectMany(replica => replica.Folders, (replica, folder) => (replica, folder)).ToList();
        foreach (var gone in _attempts.Keys.Except(folders)) _attempts.TryRemove(gone, out _);
        foreach (var status in ledger.GetStatus().Where(status => status.IsWritable))
        {
            var missingBytes = writer.GetCatalogueBacklog(status.Donation.Id);
            var here = folders.FindAll(each => each.folder.Donation == status.Donation.Id);
            foreach (var (replica, folder) in here)
            {
                var outcome = await UpdateAsync(replica, folder, signed[replica.Entry.ModelId], status, stopping);
                missingBytes += outcome.MissingBytes + outcome.AwaitedBytes;
            }
            ledger.SetMetadataBacklog(status.Donation.Id, missingBytes);
            ledger.TrimHistory(status.Donation.Id, here.Select(each => each.folder.SaveFolder));
        }
    }

    private RecoveryMetadataVersion GetInputs(IReadOnlyReplica replica, SignedCatalogueEntry? signed) => new(
        replica.Content, store.Entries.Get(replica.Entry.ModelId), signed,
        MetadataScrubSchedule.GetPass(Clock.Now.MonotonicMs, swarm.Timings));

    private async Task<MetadataWriteResult> UpdateAsync(
        IReadOnlyReplica replica, IReadOnlyReplicaFolder folder, SignedCatalogueEntry? signed, DonationStatus status,
        CancellationToken cancellation)
    {
        var (last, inputs) = (_attempts.GetValueOrDefault((replica, folder)), GetInputs(replica, signed));
        if (last?.Inputs == inputs && !ShouldRetry(last, folder, status) && !HasAwaitedArrived(last))
            return last.Outcome;
        var isUnfinished = last is not null && last.Outcome is not { Error: null, MissingBytes: 0, Awaited: [] };
        var hashesAll = isUnfinished || MetadataScrubSchedule.HashesAll(replica.Entry.ModelId, inputs.Pass);
        return await WriteAsync(replica, folder, inputs, hashesAll, cancellation);
    }

    private async Task<MetadataWriteResult> WriteAsync(
        IReadOnlyReplica replica, IReadOnlyReplicaFolder folder, RecoveryMetadataVersion inputs, bool hashesAll,
        CancellationToken cancellation)
    {
        var donation = folder.Donation!.Value;
        var outcome = await RunLockedAsync(
            donation,
            () => replica.IsLoadedFrom(folder)
                ? writer.Write(inputs.Content, donation, folder.SaveFolder, inputs.Signed, hashesAll) : new(),
            cancellation);
        // After a model's first write, the list has every one of its files. Only the caller needs it.
        _attempts[(replica, folder)] = new(inputs, outcome with { Bad = [] }, Clock.Now.MonotonicMs);
        return outcome;
    }

    private bool HasAwaitedArrived(MetadataWriteAttempt last)
    {
        var changes = Interlocked.Read(ref _contentChanges);
        if (last.ContentChanges == changes) return false;
        last.ContentChanges = changes;
        return last.Outcome.Awaited.Exists(hash => store.Content.GetStoredSize(hash) is not null);
    }

    private bool ShouldRetry(MetadataWriteAttempt last, IReadOnlyReplicaFolder folder, DonationStatus status)
    {
        var outcome = last.Outcome;
        var hasWaited = Clock.Now.MonotonicMs - last.AtMs >= PlansPerRetry * swarm.Timings.PlanMs;
        if (outcome.Error is not null) return hasWaited;
        if (outcome.MissingBytes > 0) return outcome.MissingBytes <= status.MetadataAvailableBytes;
        // Free space can come and go all the time, and history must not follow every change.
        if (!hasWaited || status.SpareBytes <= outcome.NextHistoryBytes) return false;
        return outcome.NextHistoryBytes > 0
            || outcome.HistoryFiles > ledger.CountHistoryFiles(status.Donation.Id, folder.SaveFolder);
    }

    private async Task<MetadataWriteResult> RunLockedAsync(
        Guid donation, Func<MetadataWriteResult> write, CancellationToken cancellation)
    {
        var gate = _locks.GetOrAdd(donation, _ => new SemaphoreSlim(1));
        await gate.WaitAsync(cancellation);
        try
        {
            var path = store.Donations.List().FirstOrDefault(each => each.Id == donation)?.Path ?? "";
            return await Disk.Of(path).RunAsync(write, Disk.SlowSeconds);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new MetadataWriteResult { Error = e.Message };
        }
        finally
        {
            gate.Release();
        }
    }

    private Task<Dictionary<Hash256, SignedCatalogueEntry?>> FindSignedAsync(
        HashSet<Hash256> models, CancellationToken cancellation) =>
        swarm.QueryAsync(core => models.ToDictionary(model => model, model => FindSigned(core, model)), cancellation);

    private static SignedCatalogueEntry? FindSigned(SwarmCore? core, Hash256 model) =>
        core?.Charter is { } charter && core.FindEntryRecord(model) is { } record
            ? new SignedCatalogueEntry(record, core.Network, charter.Policy.IsPrivate) : null;
}
