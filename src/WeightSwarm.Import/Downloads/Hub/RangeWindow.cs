using System.Numerics;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// The memory in which the ranges that a download does not store wait to be hashed. Its buffers are used in turn, so
/// the requests stay a bounded distance ahead of the hashing.
/// </summary>
internal sealed class RangeWindow
{
    // More than there are requests, so that one slow response does not stop the others at once.
    private const int Buffers = OriginThrottle.MaxRequests + 4;

    private readonly byte[]?[] _buffers = new byte[Buffers][];
    private readonly BufferedRange?[] _latest = new BufferedRange[Buffers];
    private int _next;

    /// <summary>Appends a range. Ranges must be fetched, and released, in this order. Not thread-safe.</summary>
    public BufferedRange Add(ByteRange bytes)
    {
        var slot = _next++ % Buffers;
        return _latest[slot] = new BufferedRange(bytes, _latest[slot]?.Released.Task ?? Task.CompletedTask, GetBuffer);

        Memory<byte> GetBuffer()
        {
            if (_buffers[slot] is not { } buffer || buffer.Length < bytes.Length)
                _buffers[slot] = buffer =
                    GC.AllocateUninitializedArray<byte>((int)BitOperations.RoundUpToPowerOf2((uint)bytes.Length));
            return buffer.AsMemory(0, (int)bytes.Length);
        }
    }
}

/// <summary>A range of a file in a <see cref="RangeWindow"/>.</summary>
internal sealed class BufferedRange(ByteRange bytes, Task turn, Func<Memory<byte>> getBuffer)
{
    public ByteRange Bytes => bytes;

    /// <summary>The range's data; valid from <see cref="OpenAsync"/> until its release.</summary>
    public Memory<byte> Data { get; private set; }

    /// <summary>Succeeds once the data is complete. Cancelled if it never will be, and nothing writes to it.</summary>
    public TaskCompletionSource Arrived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Set once nothing uses the data any more.</summary>
    public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits until the range that had this buffer before is released.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        await turn.WaitAsync(cancellation);
        Data = getBuffer();
    }
}
