using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>A model with attached commits, what is stored of them, and how a holding would encode that.</summary>
internal sealed record LocalCommits(ModelView Model, StoredCommits Stored, ByteString Report);

/// <summary>
/// Keeps this node's holdings in step with the attached commits in its content store. It is separate from
/// <see cref="AttachmentKeeper"/>, so that neither a pause nor a slow fetch delays the report of a damaged file.
/// </summary>
public sealed class CommitReporter : PeriodicLoop
{
    private readonly SwarmHandle _swarm;
    private readonly StoredCommitCache _cache;
    private readonly AsyncLock _lock = new();
    private Dictionary<Hash256, LocalCommits> _models = [];
    private SwarmView? _seen;
    private long _reviewAtMs = long.MinValue, _recountAtMs = long.MinValue;

    /// <summary>Starts to track changes of the store.</summary>
    public CommitReporter(ContentAddressedStore store, SwarmHandle swarm, Clock clock) : base(clock)
    {
        (_swarm, _cache) = (swarm, new StoredCommitCache(store));
        store.Changed += _cache.OnChanged;
    }

    /// <summary>The watched models that have attached commits. Replaced, never modified.</summary>
    internal IReadOnlyDictionary<Hash256, LocalCommits> Models => Volatile.Read(ref _models);

    /// <inheritdoc/>
    protected override long IntervalMs => _swarm.PollTimings.CommitPollMs;

    /// <summary>Updates the holdings now, so that the next command sees a commit that was just stored.</summary>
    public async Task ReportAsync(CancellationToken cancellation)
    {
        using var held = await _lock.EnterAsync(cancellation);
        if (_cache.ApplyChanges()) _seen = null;
        if (await _swarm.GetSnapshotAsync(cancellation) is not { View: { } view } snapshot) return;
        var (nowMs, timings) = (Clock.Now.MonotonicMs, view.Policy.Timings);
        if (_seen?.Models == view.Models && nowMs < _reviewAtMs) return;
        if (nowMs >= _recountAtMs)
        {
            // The store cannot report a file that another program has deleted.
            _cache.Clear();
            _recountAtMs = nowMs + timings.CommitRecountMs;
        }
        Volatile.Write(ref _models, view.Models.Where(model => !model.Entry.Attachments.IsEmpty)
            .ToDictionary(model => model.Entry.ModelId, model => Update(snapshot, view, model)));
        // The end of another node's grace period changes no record, but may call for a report.
        (_seen, _reviewAtMs) = (view, nowMs + timings.CommitSpreadMs);
    }

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping) => ReportAsync(stopping);

    private LocalCommits Update(SwarmSnapshot snapshot, SwarmView view, ModelView model)
    {
        var (entry, stored) = (model.Entry, _cache.Get(model.Entry));
        var last = _models.GetValueOrDefault(entry.ModelId);
        var isUnchanged = ReferenceEquals(last?.Stored, stored) && last.Model.Entry.Attachments == entry.Attachments;
        var report = isUnchanged ? last!.Report : HeldCommitsCodec.Write(entry, stored.Complete);
        var isHolder = snapshot.Held.ContainsKey(entry.ModelId) || model.Holders.Any(one => one.Node == view.Self);
        bool OffersSpare() =>
            view.HasNeededSpare(model, stored.Complete, Clock.Now) && snapshot.Declines.FindMatchingRule(entry) is null;
        var isAdvertised = isHolder || OffersSpare();
        var wanted = isAdvertised ? report : ByteString.Empty;
        // While a model is loading, the core has the last report but has yet to publish it.
        var isNew = last is not null && last.Report != report;
        if (isNew || wanted != model.Commits.Reports.GetValueOrDefault(view.Self, ByteString.Empty))
            _swarm.Post(new CoreInput.HeldCommitsChanged(entry.ModelId, wanted));
        return new LocalCommits(model, stored, report);
    }
}
