using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Evidence that a peer's replica failed a storage audit: the Challenge message as sent, and the Answer message as
/// received, signed by that peer. The time is in Unix milliseconds.
/// </summary>
internal sealed record FailedAuditEvidence(ReplicaKey Copy, long AtMs, string Fault, byte[] Challenge, byte[] Answer);

/// <summary>Persists the results of the audits that this node runs on peers' replicas. Thread-safe.</summary>
internal sealed class AuditResultStore(Database database)
{
    /// <summary>Maximum number of failed audit responses kept as evidence; the newest are kept.</summary>
    public const int MaxEvidence = 64;

    public IReadOnlyList<KeyValuePair<ReplicaKey, ReplicaAuditHistory>> Load() =>
        database.Read(session => session.Query(
        "SELECT holder, model, slice, passed_ms, failed_ms, fault, denied_ms, denied_start_ms, restart_ms, " +
        "leaves_since, passes, fails, unclear, offline FROM audit_copy ORDER BY holder, model, slice",
        row => KeyValuePair.Create(
            new ReplicaKey(row.ReadNodeId(0), row.ReadHash(1), row.GetInt32(2)), new ReplicaAuditHistory
            {
                PassedMs = row.GetInt64(3),
                FailedMs = row.GetInt64(4),
                Fault = row.GetString(5),
                DeniedMs = row.GetInt64(6),
                DeniedStartMs = row.GetInt64(7),
                RestartMs = row.GetInt64(8),
                LeavesSince = row.GetInt32(9),
                Passes = row.GetInt32(10),
                Fails = row.GetInt32(11),
                Unknown = row.GetInt32(12),
                Offline = row.GetInt32(13),
            })));

    /// <summary>Saves or deletes the audit state of each given replica.</summary>
    public void Save(IEnumerable<CoreOutput.SaveAuditHistoryRequest> updates)
    {
        var all = updates.ToList();
        if (all.Count == 0) return;
        database.Write(session =>
        {
            session.ExecuteEach(
                "DELETE FROM audit_copy WHERE holder = $holder AND model = $model AND slice = $slice",
                all.Where(k => k.Audits is null), k => ToKeyParameters(k.Copy));
            session.ExecuteEach(
                "INSERT OR REPLACE INTO audit_copy (holder, model, slice, passed_ms, failed_ms, fault, denied_ms, " +
                "denied_start_ms, restart_ms, leaves_since, passes, fails, unclear, offline) VALUES (" +
                "$holder, $model, $slice, $passed, $failed, $fault, $denied, $denied_start, $restart, $since, " +
                "$passes, $fails, $unclear, $offline)",
                all.Where(k => k.Audits is not null), k => ToParameters(k.Copy, k.Audits!));
        });
    }

    public IReadOnlyList<KeyValuePair<NodeId, HolderAuditHistory>> LoadHolders() =>
        database.Read(session => session.Query(
            "SELECT holder, proved_ms, has_answered, models, unanswered_model, unanswered_slice, unanswered_ms, " +
            "is_confirmed FROM audit_holder ORDER BY holder",
            row => KeyValuePair.Create(row.ReadNodeId(0), new HolderAuditHistory
            {
                ProvedMs = row.GetInt64(1),
                HasAnswered = row.GetBoolean(2),
                Models = [.. row.GetFieldValue<byte[]>(3).Chunk(Hash256.Size).Select(id => new Hash256(id))],
                Unanswered = row.IsDBNull(4) ? null : new UnansweredAudit(
                    new ReplicaKey(row.ReadNodeId(0), row.ReadHash(4), row.GetInt32(5)), row.GetInt64(6),
                    row.GetBoolean(7)),
            })));

    /// <summary>Saves or deletes the audit state of each given node. Of several updates, the last applies.</summary>
    public void Save(IEnumerable<CoreOutput.SaveHolderHistoryRequest> updates)
    {
        var latest = updates.Reverse().DistinctBy(update => update.Holder).ToList();
        if (latest.Count == 0) return;
        database.Write(session =>
        {
            session.ExecuteEach(
                "DELETE FROM audit_holder WHERE holder = $holder", latest.Where(update => update.History is null),
                update => [("$holder", update.Holder.Hash.ToArray())]);
            session.ExecuteEach(
                "INSERT OR REPLACE INTO audit_holder (holder, proved_ms, has_answered, models, unanswered_model, " +
                "unanswered_slice, unanswered_ms, is_confirmed) " +
                "VALUES ($holder, $proved, $answered, $models, $model, $slice, $since, $confirmed)",
                latest.Where(update => update.History is not null),
                update => ToParameters(update.Holder, update.History!));
        });
    }

    /// <summary>Stores a failed audit response as evidence, replacing any earlier one for the same replica.</summary>
    public void SaveEvidence(FailedAuditEvidence evidence) => database.Write(session =>
    {
        session.Execute(
            "INSERT OR REPLACE INTO audit_evidence (holder, model, slice, at_ms, fault, challenge, answer) " +
            "VALUES ($holder, $model, $slice, $at, $fault, $challenge, $answer)",
            [.. ToKeyParameters(evidence.Copy), ("$at", evidence.AtMs), ("$fault", evidence.Fault),
                ("$challenge", evidence.Challenge), ("$answer", evidence.Answer)]);
        return session.Execute(
            "DELETE FROM audit_evidence WHERE rowid NOT IN " +
            "(SELECT rowid FROM audit_evidence ORDER BY at_ms DESC, rowid DESC LIMIT $most)", ("$most", MaxEvidence));
    });

    private static (string Name, object? Value)[] ToParameters(ReplicaKey copy, ReplicaAuditHistory audits) =>
    [
        .. ToKeyParameters(copy), ("$passed", audits.PassedMs), ("$failed", audits.FailedMs), ("$fault", audits.Fault),
        ("$denied", audits.DeniedMs), ("$denied_start", audits.DeniedStartMs), ("$restart", audits.RestartMs),
        ("$since", audits.LeavesSince), ("$passes", audits.Passes), ("$fails", audits.Fails),
        ("$unclear", audits.Unknown), ("$offline", audits.Offline),
    ];

    private static (string Name, object? Value)[] ToParameters(NodeId holder, HolderAuditHistory history) =>
    [
        ("$holder", holder.Hash.ToArray()), ("$proved", history.ProvedMs), ("$answered", history.HasAnswered),
        ("$models", history.Models.SelectMany(model => model.ToArray()).ToArray()),
        ("$model", history.Unanswered?.Copy.Model.ToArray()), ("$slice", history.Unanswered?.Copy.Slice ?? 0),
        ("$since", history.Unanswered?.SinceMs ?? 0), ("$confirmed", history.Unanswered?.IsConfirmed ?? false),
    ];

    private static (string Name, object? Value)[] ToKeyParameters(ReplicaKey copy) =>
        [("$holder", copy.Holder.Hash.ToArray()), ("$model", copy.Model.ToArray()), ("$slice", copy.Slice)];
}
