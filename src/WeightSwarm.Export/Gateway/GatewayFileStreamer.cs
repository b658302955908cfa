using System.Buffers;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// Streams a file to a visitor piece by piece, so that neither memory nor disk needs space for it. Every block is
/// verified as it is read for sending. Thread-safe.
/// </summary>
public sealed class GatewayFileStreamer(
    GatewayPolicy policy, GatewayPieceBuffer buffer, ModelSubscriptionTracker subscriptions, GatewayTraffic traffic,
    Clock clock) : IModelFileStreamer
{
    private const int ChunkBytes = VerifiedPiece.ChunkBytes, MaxRereads = 2;
    private const long FirstByteTimeoutMs = 25_000, NoSourceTimeoutMs = 60_000, StallTimeoutMs = 15 * 60_000;

    private static readonly TimeSpan _trickleInterval = TimeSpan.FromSeconds(2);
    private static readonly byte[] _zeros = new byte[ChunkBytes];

    /// <inheritdoc/>
    public async Task SendAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        var id = file.Content.Entry.ModelId;
        var model = await policy.GetModelAsync(id, context.RequestAborted);
        using var interest = subscriptions.Subscribe(id);
        if (file.Attached is { } attached)
        {
            var writer = CreateWriter(context);
            await attached.SendAsync(
                range, chunk => writer.WriteAsync(chunk, holdsBack: false), context.RequestAborted);
            return;
        }
        using var window = new ReadAheadWindow(buffer, file.Content, file.GetPieceAt(range.Last));
        var transfer = new Transfer(file, window, CreateWriter(context), model.IsWatched, context.RequestAborted);
        var (offset, end, rereads) = (range.First, range.Last + 1, 0);
        while (offset < end)
        {
            var piece = file.GetPieceAt(offset);
            offset = await CopyAsync(transfer, await WaitForPieceAsync(transfer, piece), offset, end);
            if (offset == end) return;
            // A withdrawal or a new rule also ends the downloads that are running.
            await policy.GetModelAsync(id, context.RequestAborted);
            rereads = file.GetPieceAt(offset) == piece ? rereads + 1 : 0;
            if (rereads > MaxRereads) throw CreateUnavailable(file, "cannot be read on this gateway");
            if (rereads > 0) window.Discard(piece);
        }
    }

    /// <summary>Sends the zeros of a torrent's padding file.</summary>
    internal async Task SendZerosAsync(long bytes, HttpContext context)
    {
        var writer = CreateWriter(context);
        for (; bytes > 0; bytes -= ChunkBytes)
            await writer.WriteAsync(_zeros.AsMemory(0, (int)Math.Min(bytes, ChunkBytes)), holdsBack: false);
    }

    private VisitorWriter CreateWriter(HttpContext context) => new(context, traffic, policy, clock.Time);

    /// <summary>Sends a piece from a file offset on. Returns the offset reached, early if a read fails.</summary>
    private static async Task<long> CopyAsync(Transfer transfer, VerifiedPiece source, long offset, long end)
    {
        var piece = transfer.File.GetPieceAt(offset);
        var start = transfer.File.GetPieceOffset(piece);
        var pieceEnd = start + transfer.File.Content.Metainfo.GetPieceBytes(piece);
        // After a failure the buffer may still be in use, so it is not returned to the pool.
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        while (offset < Math.Min(end, pieceEnd))
        {
            var first = offset - (offset - start) % ChunkBytes;
            var blocks = chunk.AsMemory(0, (int)Math.Min(ChunkBytes, pieceEnd - first));
            if (!await source.TryReadAsync((int)(first - start), blocks)) return offset;
            var wanted = blocks[(int)(offset - first)..(int)Math.Min(blocks.Length, end - first)];
            offset += wanted.Length;
            await transfer.Writer.WriteAsync(wanted, holdsBack: offset == pieceEnd && offset < end);
        }
        ArrayPool<byte>.Shared.Return(chunk);
        return offset;
    }

    private async Task<VerifiedPiece> WaitForPieceAsync(Transfer transfer, int piece)
    {
        var (file, window, writer, knowsHolders, cancellation) = transfer;
        var started = clock.Now;
        while (true)
        {
            var buffered = window.MoveTo(piece);
            if (buffered is { Loaded.IsCompleted: false })
                await ((Task)buffered.Loaded.WaitAsync(_trickleInterval, clock.Time, cancellation))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            var waitedMs = clock.Now.Since(started);
            if (buffered is null or { Loaded.IsCompleted: true })
            {
                if (buffered is not null && await buffered.Loaded is { } verified) return verified;
                window.Discard(piece);
                // A holder may return, and a damaged piece of this node's own replica comes from a holder next time.
                var mayRecover = writer.HasStarted || !knowsHolders || buffered is { Bytes: 0 };
                if (!mayRecover || waitedMs > NoSourceTimeoutMs)
                    throw CreateUnavailable(file, buffered is null ? "needs buffer space that this gateway lacks now"
                        : "is on no node that can send it now");
                await Task.Delay(_trickleInterval, clock.Time, cancellation);
            }
            if (waitedMs > (writer.HasStarted ? StallTimeoutMs : FirstByteTimeoutMs))
                throw CreateUnavailable(file, "is arriving too slowly from the nodes that store it");
            policy.CheckOpen();
            await writer.TrickleAsync();
        }
    }

    private static ModelEndpointException CreateUnavailable(ServedModelFile file, string problem) =>
        ModelEndpointException.Unavailable(
            $"{file.File.Path} of {file.Content.Entry.Model} {problem}; try again later");

    /// <summary>
    /// One request. <c>KnowsHolders</c> is false if the node, in a very large network, has yet to learn of them.
    /// </summary>
    private sealed record Transfer(
        ServedModelFile File, ReadAheadWindow Window, VisitorWriter Writer, bool KnowsHolders,
        CancellationToken Cancellation);
}
