using Google.Protobuf;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>Collects the outputs that the protocol state machine produces while handling one input.</summary>
internal sealed class CoreOutbox
{
    private const int PushBytes = 48 * 1024;
    private readonly SortedDictionary<SessionId, OutgoingRecordBatch> _open = [];
    private readonly List<CoreOutput> _outputs = [];

    /// <summary>The last frame queued for a peer, if further records can be appended to it.</summary>
    private sealed class OutgoingRecordBatch(V1.Push push)
    {
        public V1.Push Push { get; } = push;
        public int Bytes { get; set; }
    }

    public void Add(CoreOutput output) => _outputs.Add(output);

    public void Send(SessionId to, V1.Frame frame)
    {
        if (_open.Count > 0) _open.Remove(to);
        Add(new CoreOutput.SendFrameRequest(to, frame));
    }

    public void Close(SessionId session, string reason) => Add(new CoreOutput.CloseSessionRequest(session, reason));

    /// <summary>
    /// Queues a gossip record for a peer. Consecutive records for the same session share a frame, kept well below the
    /// size limit, if they are queued while handling the same input.
    /// </summary>
    public void Push(SessionId to, Record record)
    {
        if (!_open.TryGetValue(to, out var open) || open.Bytes + record.Bytes.Length > PushBytes)
        {
            var push = new V1.Push();
            Send(to, new V1.Frame { Push = push });
            _open.Add(to, open = new OutgoingRecordBatch(push));
        }
        open.Push.Envelopes.Add(UnsafeByteOperations.UnsafeWrap(record.Bytes));
        open.Bytes += record.Bytes.Length;
    }

    public IReadOnlyList<CoreOutput> Drain()
    {
        if (_outputs.Count == 0) return [];
        CoreOutput[] outputs = [.. _outputs];
        _outputs.Clear();
        _open.Clear();
        return outputs;
    }
}
