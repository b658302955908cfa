using System.Buffers.Binary;
using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Feeds every event into one SHA-256, so equal hashes mean identical runs. A frame contributes its time, stream, kind
/// and size. A stored or deleted record contributes its id, which covers every signed byte. A core's decisions show in
/// its outputs.
/// </summary>
internal sealed class EventLog(TextWriter? trace) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = new byte[1 << 16];
    private int _used;

    public long Count { get; private set; }

    /// <summary>Whether tracing is on, so that details are worth formatting.</summary>
    public bool IsTracing => trace is not null;

    public void Add(long nowMs, int node, EventKind kind, ReadOnlySpan<byte> detail)
    {
        Count++;
        if (_used + 16 + detail.Length > _buffer.Length) Flush();
        var to = _buffer.AsSpan(_used);
        BinaryPrimitives.WriteInt64LittleEndian(to, nowMs);
        BinaryPrimitives.WriteInt32LittleEndian(to[8..], node);
        BinaryPrimitives.WriteInt32LittleEndian(to[12..], (int)kind);
        _used += 16;
        if (detail.Length > _buffer.Length - _used)
        {
            Flush();
            _hash.AppendData(detail);
            return;
        }
        detail.CopyTo(_buffer.AsSpan(_used));
        _used += detail.Length;
    }

    public void Add(long nowMs, int node, EventKind kind, long detail = 0)
    {
        Count++;
        if (_used + 24 > _buffer.Length) Flush();
        var to = _buffer.AsSpan(_used);
        BinaryPrimitives.WriteInt64LittleEndian(to, nowMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[8..], (long)kind << 32 | (uint)node);
        BinaryPrimitives.WriteInt64LittleEndian(to[16..], detail);
        _used += 24;
    }

    /// <summary>Writes a trace line, which is not part of the hash.</summary>
    public void Trace(long nowMs, int node, string line) =>
        trace?.WriteLine($"{nowMs / 1000,8}.{nowMs % 1000:000} {(node < 0 ? "world" : $"n{node}"),-6} {line}");

    /// <summary>The hash of all events so far.</summary>
    public Hash256 GetDigest()
    {
        Flush();
        return new Hash256(_hash.GetCurrentHash());
    }

    public void Dispose() => _hash.Dispose();

    private void Flush()
    {
        _hash.AppendData(_buffer.AsSpan(0, _used));
        _used = 0;
    }
}

/// <summary>Event types. The numeric values are part of the hash.</summary>
internal enum EventKind
{
    Start = 1, Stop, Opened, Closed, Frame, DialFailed, Publish, FreeSpace, Progress, Verified, FetchFailed, Fault,
    Close, Persist, Forget, StartFetch, StopFetch,
    Proof, Released, DialledBack, Audit,
}
