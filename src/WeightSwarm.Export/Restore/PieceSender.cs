using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Node.Reading;
using WeightSwarm.V1;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Streams verified pieces from the daemon to the CLI during a restore, with backpressure. The CLI keeps them in
/// <paramref name="stagingFolder"/>. Not thread-safe.
/// </summary>
public sealed class PieceSender(IAsyncStreamWriter<TransferEvent> stream, string stagingFolder) : IPieceSink
{
    // Below the size at which arrays go to the large object heap.
    private const int ChunkBytes = 64 << 10;

    bool IPieceSink.NeedsOrder => false;

    string? IPieceSink.StagingFolder => stagingFolder;

    /// <summary>Sends one piece, in chunks.</summary>
    public async Task WriteAsync(Piece piece, CancellationToken cancellation)
    {
        var (index, bytes) = piece;
        for (var offset = 0; offset < bytes.Length; offset += ChunkBytes)
        {
            var data = UnsafeByteOperations.UnsafeWrap(bytes[offset..Math.Min(bytes.Length, offset + ChunkBytes)]);
            var chunk = new TransferChunk { Piece = (uint)index, Offset = (uint)offset, Data = data };
            await stream.WriteAsync(new TransferEvent { Chunk = chunk }, cancellation);
        }
    }

    Task IPieceSink.ReportAsync(FetchStatus status, CancellationToken cancellation) => stream.WriteAsync(
        new TransferEvent
        {
            Download = new() { Sources = (uint)status.Peers, BytesPerSecond = (ulong)status.BytesPerSecond },
        }, cancellation);
}
