using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// The rate limits of one stream. Every frame is charged by size before it is processed, so padding costs as much as
/// content. Requested records are free, up to the amount requested.
/// </summary>
internal sealed class SessionRateLimiter
{
    private const int ShortIdBytes = 8, IdBytes = 32, ControlBytes = 256;

    private TokenBucket _records, _recordBytes, _announced, _requested, _contents, _control, _promises;
    private TokenBucket _reconciled;
    private long _recordAllowance, _byteAllowance;

    /// <summary>Whether the latest push was within the amount that this node had requested.</summary>
    public bool WasPushRequested { get; private set; }

    public static int GetMaxBytes(V1.Frame.KindOneofCase kind) =>
        kind is V1.Frame.KindOneofCase.ContentPart or V1.Frame.KindOneofCase.Answer
            ? GossipRateLimits.BulkFrameBytes : GossipRateLimits.FrameBytes;

    /// <summary>Exempts requested records from the rate limits, allowing one lease renewal for each.</summary>
    public void AllowRequested(int records) => SetAllowance(_recordAllowance + 2L * records);

    /// <summary>Exempts from the rate limits the largest possible reply to one reconciliation message.</summary>
    public void AllowReconciliation() => SetAllowance(Math.Max(_recordAllowance, 2 * ReconcileLimits.MaxPushPerStep));

    /// <summary>
    /// Counts a frame against the stream's rate limits; returns false if it must be dropped. <paramref name="linked"/>
    /// is true if the peer is an overlay neighbour.
    /// </summary>
    public bool TryCharge(V1.Frame frame, int bytes, bool linked, GossipRateLimits limits, long nowMs) =>
        frame.KindCase switch
        {
            V1.Frame.KindOneofCase.Push => TryChargePush(frame.Push.Envelopes.Count, bytes, linked, limits, nowMs),
            V1.Frame.KindOneofCase.IHave or V1.Frame.KindOneofCase.Prune =>
                _announced.TryTake(limits.Announced, ToTokens(bytes, ShortIdBytes), nowMs),
            V1.Frame.KindOneofCase.Graft => _requested.TryTake(limits.Requested, ToTokens(bytes, ShortIdBytes), nowMs),
            V1.Frame.KindOneofCase.Want => _requested.TryTake(limits.Requested, ToTokens(bytes, IdBytes), nowMs),
            V1.Frame.KindOneofCase.Reconcile => _reconciled.TryTake(limits.Reconciled, 1, nowMs),
            V1.Frame.KindOneofCase.ContentGet or V1.Frame.KindOneofCase.Challenge or V1.Frame.KindOneofCase.Call
                or V1.Frame.KindOneofCase.TunnelOffer =>
                _contents.TryTake(limits.Contents, ToTokens(bytes, ControlBytes), nowMs),
            // Only the requester knows whether these were requested.
            V1.Frame.KindOneofCase.ContentPart or V1.Frame.KindOneofCase.Answer => true,
            _ => _control.TryTake(limits.Control, ToTokens(bytes, ControlBytes), nowMs),
        };

    /// <summary>Counts a record that the peer announced but never sent; false if it did so too often.</summary>
    public bool TryChargeBrokenPromise(GossipRateLimits limits, long nowMs) =>
        _promises.TryTake(limits.Promises, 1, nowMs);

    private bool TryChargePush(int records, int bytes, bool linked, GossipRateLimits limits, long nowMs)
    {
        var (freeRecords, freeBytes) = (Math.Min(records, _recordAllowance), Math.Min(bytes, _byteAllowance));
        WasPushRequested = freeRecords == records;
        _recordAllowance -= freeRecords;
        _byteAllowance -= freeBytes;
        var rate = linked ? limits.Records : limits.NonNeighbourRecords;
        return _records.TryTake(rate, records - freeRecords, nowMs) &&
            _recordBytes.TryTake(limits.RecordBytes, bytes - freeBytes, nowMs);
    }

    private void SetAllowance(long records)
    {
        _recordAllowance = Math.Min(records, GossipRateLimits.MaxOutstanding);
        _byteAllowance = _recordAllowance * GossipRateLimits.BytesPerRequestedRecord;
    }

    private static long ToTokens(int bytes, int unit) => 1 + bytes / unit;
}
