using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// The rate limits of one stream. Every frame is charged by size before it is processed, so padding costs as much as
/// content. Requested records are free, up to the amount requested.
/// </summary>
internal sealed class SessionBudget
{
    private const int ShortIdBytes = 8, IdBytes = 32, ControlBytes = 256;

    private TokenBucket _records, _recordBytes, _announced, _asked, _contents, _control, _promises;
    private TokenBucket _reconciled, _reconciledBuckets;
    private long _recordsOnOrder, _bytesOnOrder;

    /// <summary>Returns the maximum size of a kind of frame, in bytes.</summary>
    public static int MaxBytes(V1.Frame.KindOneofCase kind) =>
        kind is V1.Frame.KindOneofCase.ContentPart or V1.Frame.KindOneofCase.Answer
            ? AdmissionLimits.BulkFrameBytes : AdmissionLimits.FrameBytes;

    /// <summary>
    /// Extends the allowance for records requested by id, each of which may be preceded by a renewal.
    /// </summary>
    public void Ordered(int records) => Order(_recordsOnOrder + 2L * records);

    /// <summary>
    /// Extends the allowance for a sent reconciliation message, which the peer may answer with records and renewals.
    /// </summary>
    public void Reconciles() => Order(Math.Max(_recordsOnOrder, 2 * ReconcileLimits.MaxPushPerStep));

    /// <summary>
    /// Charges a frame; returns false if it must be dropped. <paramref name="linked"/> means an overlay link.
    /// </summary>
    public bool TryPay(V1.Frame frame, int bytes, bool linked, AdmissionLimits limits, long nowMs) =>
        frame.KindCase switch
        {
            V1.Frame.KindOneofCase.Push => TryPush(frame.Push.Envelopes.Count, bytes, linked, limits, nowMs),
            V1.Frame.KindOneofCase.IHave or V1.Frame.KindOneofCase.Prune =>
                _announced.TryTake(limits.Announced, Units(bytes, ShortIdBytes), nowMs),
            V1.Frame.KindOneofCase.Graft => _asked.TryTake(limits.Asked, Units(bytes, ShortIdBytes), nowMs),
            V1.Frame.KindOneofCase.Want => _asked.TryTake(limits.Asked, Units(bytes, IdBytes), nowMs),
            V1.Frame.KindOneofCase.Reconcile when frame.Reconcile.Scope > 1 =>
                _reconciledBuckets.TryTake(limits.ReconciledBuckets, 1, nowMs),
            V1.Frame.KindOneofCase.Reconcile => _reconciled.TryTake(limits.Reconciled, 1, nowMs),
            V1.Frame.KindOneofCase.ContentGet or V1.Frame.KindOneofCase.Challenge or V1.Frame.KindOneofCase.Call =>
                _contents.TryTake(limits.Contents, Units(bytes, ControlBytes), nowMs),
            // Only the requester knows whether these were requested.
            V1.Frame.KindOneofCase.ContentPart or V1.Frame.KindOneofCase.Answer => true,
            _ => _control.TryTake(limits.Control, Units(bytes, ControlBytes), nowMs),
        };

    /// <summary>Charges an announced record that was not delivered; returns false if there were too many.</summary>
    public bool Forgives(AdmissionLimits limits, long nowMs) => _promises.TryTake(limits.Promises, 1, nowMs);

    private bool TryPush(int records, int bytes, bool linked, AdmissionLimits limits, long nowMs)
    {
        var (orderedRecords, orderedBytes) = (Math.Min(records, _recordsOnOrder), Math.Min(bytes, _bytesOnOrder));
        _recordsOnOrder -= orderedRecords;
        _bytesOnOrder -= orderedBytes;
        var rate = linked ? limits.Records : limits.StrayRecords;
        return _records.TryTake(rate, records - orderedRecords, nowMs) &&
            _recordBytes.TryTake(limits.RecordBytes, bytes - orderedBytes, nowMs);
    }

    private void Order(long records)
    {
        _recordsOnOrder = Math.Min(records, AdmissionLimits.MaxOnOrder);
        _bytesOnOrder = _recordsOnOrder * AdmissionLimits.BytesPerAskedRecord;
    }

    private static long Units(int bytes, int unit) => 1 + bytes / unit;
}
