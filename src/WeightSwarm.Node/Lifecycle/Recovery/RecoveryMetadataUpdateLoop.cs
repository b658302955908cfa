using System.Collections.Concurrent;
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
/// Accesses the disk only when a model is loaded, when its catalogue entry or commit proof changes, and once a day to
/// detect damage.
/// </summary>
internal sealed class RecoveryMetadataUpdateLoop(
    RecoveryMetadataWriter writer, IReadOnlyReplicaTable table, DonationLedger ledger, NodeStore store,
    SwarmHandle swarm, Clock clock) : PeriodicLoop(clock), IModelFolderObserver, IDiagnosticSource
{
    // A pass looks at every model, so the interval grows with their number, up to one planning interval.
    private const long MinIntervalMs = 5000, IntervalMsPerModel = 30;
    private const int ChecksPerTrashPeriod = 7, PlansPerRetry = 10;

    private static readonly TimeSpan _finalPassTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Guid, SemaphoreSlim> _locks = new();
    private readonly ConcurrentDictionary<(IReadOnlyReplica Replica, IReadOnlyReplicaFolder Folder),
        MetadataWriteAttempt> _attempts = new();

    /// <summary>
    /// The inputs of a model's recovery metadata, which is checked on disk whenever one changes. <c>Epoch</c> rises
    /// once a day to force a check.
    /// </summary>
    private sealed record RecoveryMetadataVersion(
        ModelContent Content, SignedCatalogueEntry? Signed, bool HasProof, int MissingAttached, long Epoch);

    private sealed record MetadataWriteResult(long MissingBytes, string? Error);

    private sealed record MetadataWriteAttempt(RecoveryMetadataVersion Inputs, MetadataWriteResult Outcome, long AtMs);

    public async Task OnCreatedAsync(
        ModelContent content, Guid donation, string saveFolder, CancellationToken stopping)
    {
        var signed = (await FindSignedAsync([content.Entry.ModelId], stopping))[content.Entry.ModelId];
        // The next pass retries and reports a failure.
        await RunLockedAsync(donation, () => writer.Write(content, donation, saveFolder, signed), stopping);
    }

    public Task OnDeletingAsync(Guid donation, CancellationToken stopping) =>
        RunLockedAsync(donation, () => 0, stopping);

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
            foreach (var (replica, folder) in folders.Where(each => each.folder.Donation == status.Donation.Id))
                missingBytes += (await UpdateAsync(replica, folder, signed[replica.Entry.ModelId], status, stopping))
                    .MissingBytes;
            ledger.SetMetadataBacklog(status.Donation.Id, missingBytes);
        }
    }

    private async Task<MetadataWriteResult> UpdateAsync(
        IReadOnlyReplica replica, IReadOnlyReplicaFolder folder, SignedCatalogueEntry? signed, DonationStatus status,
        CancellationToken cancellation)
    {
        var (content, donation, nowMs) = (replica.Content, status.Donation.Id, Clock.Now.MonotonicMs);
        var last = _attempts.GetValueOrDefault((replica, folder));
        var hadProof = last is { Inputs.HasProof: true } && last.Inputs.Content == content;
        var hasProof = hadProof || content.Entry.ProofHash is { } proof && store.Content.GetSize(proof) is not null;
        var hadAttached = last is { Inputs.MissingAttached: 0 } && last.Inputs.Content == content;
        var inputs = new RecoveryMetadataVersion(
            content, signed, hasProof, hadAttached ? 0 : store.Content.Attachments.CountMissing(content.Entry),
            nowMs / (swarm.Timings.TrashMs / ChecksPerTrashPeriod));
        if (last is not null && last.Inputs == inputs && !ShouldRetry(last, status, nowMs))
            return last.Outcome;
        var outcome = await RunLockedAsync(
            donation,
            () => replica.IsLoadedFrom(folder) ? writer.Write(content, donation, folder.SaveFolder, signed) : 0,
            cancellation);
        _attempts[(replica, folder)] = new MetadataWriteAttempt(inputs, outcome, nowMs);
        return outcome;
    }

    private bool ShouldRetry(MetadataWriteAttempt last, DonationStatus status, long nowMs) =>
        last.Outcome.Error is not null ? nowMs - last.AtMs >= PlansPerRetry * swarm.Timings.PlanMs
            : last.Outcome.MissingBytes > 0 && last.Outcome.MissingBytes <= status.MetadataAvailableBytes;

    private async Task<MetadataWriteResult> RunLockedAsync(
        Guid donation, Func<long> write, CancellationToken cancellation)
    {
        var gate = _locks.GetOrAdd(donation, _ => new SemaphoreSlim(1));
        await gate.WaitAsync(cancellation);
        try
        {
            var path = store.Donations.List().FirstOrDefault(each => each.Id == donation)?.Path ?? "";
            return new MetadataWriteResult(
                await Disk.Of(path).RunAsync(write, Disk.SlowSeconds), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new MetadataWriteResult(0, e.Message);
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
