using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;

namespace WeightSwarm.Core.Swarm;

/// <summary>A copy of the audit results that a <see cref="SwarmCore"/> knows, for use on any thread.</summary>
public sealed class AuditSnapshot
{
    private readonly SwarmView _view;
    private readonly Instant _now;
    private readonly KeyValuePair<ReplicaKey, ReplicaAuditHistory>[] _histories;
    private readonly IReadOnlyList<Record> _reports;
    private readonly SortedSet<ReplicaKey> _slow;

    /// <summary>
    /// Copies the audit results for one model, or for all models if it is null. Call it on the thread that runs the
    /// <see cref="SwarmCore"/>, which must have received the network rules.
    /// </summary>
    public AuditSnapshot(SwarmCore core, Hash256? model)
    {
        (_view, _now) = (core.View!, core.Now);
        _reports = core.ListRecords(record => record is { Kind: RecordKind.AuditReport, Subject.IsEmpty: true });
        var replicas = model is { } id ? ListReplicas(id) : null;
        _histories = replicas is null
            ? [.. core.Audits.Copies] : [.. replicas.Select(copy => KeyValuePair.Create(copy, core.Audits.Get(copy)))];
        _slow = [.. (replicas ?? core.TimedHashes.Copies.Keys).Where(copy => core.TimedHashes.Get(copy).WasSlow)];
    }

    /// <summary>Whether a replica's last correct answer to a timed challenge was late.</summary>
    public bool WasSlow(ReplicaKey copy) => _slow.Contains(copy);

    /// <summary>
    /// Creates an object that determines which replicas were audited recently. Takes time proportional to the number of
    /// audit results.
    /// </summary>
    public AuditFreshnessEvaluator CreateEvaluator()
    {
        var tracker = new AuditTracker();
        foreach (var (copy, history) in _histories) tracker.Put(copy, history);
        var reports = _reports.ToImmutableSortedDictionary(report => report.Author, report => report);
        return new AuditFreshnessEvaluator(_view, tracker, auditor => reports.GetValueOrDefault(auditor), _now);
    }

    private IEnumerable<ReplicaKey> ListReplicas(Hash256 model) => (_view.Find(model)?.Holders ?? [])
        .SelectMany(holder => holder.Verified.Slices.Select(slice => new ReplicaKey(holder.Node, model, slice)));
}
