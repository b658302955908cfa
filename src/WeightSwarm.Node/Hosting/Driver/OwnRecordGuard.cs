using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Ensures that a record signed on this machine is on disk, with its sequence number, before it is sent. While the
/// database is in memory, such records go to the <see cref="OwnRecordFile"/>, so that the node's leases do not expire.
/// If that fails too, they are removed from outgoing frames, and anti-entropy delivers them once they are saved. Used
/// only by <see cref="SwarmEventLoop"/>.
/// </summary>
internal sealed class OwnRecordGuard(NodeStore store, NodeKey key)
{
    // The newest version of each own record that the database on disk lacks.
    private readonly Dictionary<RecordKey, Record> _pending = [];

    // The id prefixes of the records that the file lacks too.
    private readonly HashSet<ulong> _withheld = [];
    private readonly HashSet<NodeId> _authors = [key.Id];

    /// <summary>Merges the records that the last run left in the file. Call it before the core starts.</summary>
    public void Restore()
    {
        store.OwnRecords.Allocate();
        if (store.Membership.Get()?.Network is not { } network) return;
        var verifier = new EcdsaVerifier();
        var found = store.OwnRecords.Read().Select(bytes => RecordEnvelopeCodec.Read(bytes, network)).OfType<Record>()
            .Where(record => RecordEnvelopeCodec.IsSigned(record, network, verifier));
        foreach (var record in found.OrderBy(record => record.Seq)) _pending[record.Key] = record;
        if (_pending.Count > 0) store.Records.UpsertNewer(_pending.Values.Select(StoredRecord.FromRecord));
    }

    /// <summary>Treats another key on this machine, such as the founder's, as this node's own.</summary>
    public void AddAuthor(NodeId author) => _authors.Add(author);

    /// <summary>Saves or withholds the own records in outputs that were just written to the database.</summary>
    public void Apply(List<CoreOutput> outputs)
    {
        if (store.Writability.IsWritable)
        {
            if (_pending.Count > 0) store.OwnRecords.TryWrite([]);
            _pending.Clear();
            _withheld.Clear();
            return;
        }
        if (Collect(outputs) && TrySave()) _withheld.Clear();
        if (_withheld.Count == 0) return;
        foreach (var send in outputs.OfType<CoreOutput.SendFrameRequest>()) Withhold(send.Frame);
        // The core no longer has the versions that were replaced.
        _withheld.IntersectWith(_pending.Values.Select(record => record.Id.Prefix));
    }

    /// <summary>Updates the pending records, and returns whether any is new.</summary>
    private bool Collect(List<CoreOutput> outputs)
    {
        var hasNew = false;
        foreach (var delete in outputs.OfType<CoreOutput.DeleteRecordRequest>()) _pending.Remove(delete.Record.Key);
        foreach (var record in outputs.OfType<CoreOutput.SaveRecordRequest>().Select(save => save.Record))
        {
            if (!_authors.Contains(record.Author)) continue;
            _pending[record.Key] = record;
            _withheld.Add(record.Id.Prefix);
            hasNew = true;
        }
        return hasNew;
    }

    private bool TrySave()
    {
        var durable = _pending.Values.Where(record => record.Kind != RecordKind.Claim);
        return store.Sequence.IsFileCurrent && store.OwnRecords.TryWrite([.. durable.Select(record => record.Bytes)]);
    }

    private void Withhold(V1.Frame frame)
    {
        // Peers penalise a node that announces a record and does not deliver it.
        if (frame.IHave is { Ids: var ids })
            foreach (var id in ids.Where(_withheld.Contains).ToList())
                ids.Remove(id);
        if (frame.Push is not { Envelopes: var envelopes } || store.Membership.Get() is not { } membership) return;
        foreach (var envelope in envelopes.ToList())
            if (RecordEnvelopeCodec.Read(envelope.Memory, membership.Network) is { } record
                && _withheld.Contains(record.Id.Prefix))
                envelopes.Remove(envelope);
    }
}
