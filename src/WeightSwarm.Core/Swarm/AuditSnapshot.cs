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
    // In ascending order, with the history of each at the same index.
    private readonly ReplicaKey[] _copies;
    private readonly ReplicaAuditHistory[] _histories;
    private readonly IReadOnlyList<Record> _reports;

    /// <summary>
    /// Copies the audit results for one model, or for all models if it is null. Call it on the thread that runs the
    /// <see cref="SwarmCore"/>, which must have received the network rules.
    /// </summary>
    public AuditSnapshot(SwarmCore core, Hash256? model)
    {
        (_view, _now) = (core.View!, core.Now);
        _reports = [.. _view.Nodes.Keys
            .Select(node => core.FindRecord(RecordKey.Create(node, RecordKind.AuditReport, []))).OfType<Record>()];
        var replicas = model is { } id ? ListReplicas(id) : null;
        _copies = [.. replicas?.Order() ?? core.Audits.Copies.Keys];
        _histories = [.. replicas is null ? core.Audits.Copies.Values : _copies.Select(core.Audits.Get)];
    }

    /// <summary>Creates an object that determines which replicas were audited recently.</summary>
    public AuditFreshnessEvaluator CreateEvaluator()
    {
        var reports = _reports.ToImmutableSortedDictionary(report => report.Author, report => report);
        return new AuditFreshnessEvaluator(_view, GetHistory, auditor => reports.GetValueOrDefault(auditor), _now);
    }

    private ReplicaAuditHistory GetHistory(ReplicaKey copy) =>
        _copies.AsSpan().BinarySearch(copy) is >= 0 and var at ? _histories[at] : ReplicaAuditHistory.None;

    private IEnumerable<ReplicaKey> ListReplicas(Hash256 model) => (_view.Find(model)?.Holders ?? [])
        .SelectMany(holder => holder.Verified.Slices.Select(slice => new ReplicaKey(holder.Node, model, slice)));
}
