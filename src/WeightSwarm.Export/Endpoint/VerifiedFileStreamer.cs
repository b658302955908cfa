using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Streams a file: local data from disk, and the rest as it arrives from peers. Each piece is verified in memory before
/// any of it is sent; a corrupt one is repaired from peers, or the response fails.
/// </summary>
public sealed partial class VerifiedFileStreamer(
    IReadOnlyReplicaTable table, OnDemandFetcher fetcher, PieceDamageReporter damage, Clock clock,
    ILogger<VerifiedFileStreamer> log) : IModelFileStreamer
{
    private const int BlockBytes = 1 << 20, MaxMismatches = 2;

    // Clients time out after 10 s without data, so the last available bytes are held back and trickled out one at a
    // time while waiting for more.
    private const int ReserveBytes = 64 << 10;
    private const long StallTimeoutMs = 15 * 60_000, FirstByteTimeoutMs = 25_000;
    private static readonly TimeSpan _trickleInterval = TimeSpan.FromSeconds(3);

    /// <summary>Writes a byte range of a file to <paramref name="output"/>, by default the response body.</summary>
    /// <exception cref="ModelEndpointException">Data is missing or corrupt, and cannot be fetched now.</exception>
    public async Task SendAsync(ServedModelFile file, ByteRange range, HttpContext context, PipeWriter? output = null)
    {
        try
        {
            var (writer, aborted) = (output ?? context.Response.BodyWriter, context.RequestAborted);
            if (file.Attached is { } attached)
                await attached.SendAsync(range, chunk => writer.WriteAsync(chunk, aborted).AsTask(), aborted);
            else await SendRangeAsync(file, range, context, writer);
        }
        catch (VolumeNotRespondingException)
        {
            throw ModelEndpointException.Unavailable($"{file.File.Path} is on a disk that is not responding");
        }
    }

    Task IModelFileStreamer.SendAsync(ServedModelFile file, ByteRange range, HttpContext context) =>
        SendAsync(file, range, context);

    private async Task SendRangeAsync(ServedModelFile file, ByteRange range, HttpContext context, PipeWriter output)
    {
        var cancellation = context.RequestAborted;
        using var read = await fetcher.RequestAsync(file, range, context);
        using var source = new VerifiedPieceReader(file, read.LastPiece);
        var (offset, end) = (range.First, range.Last + 1);
        var (lastProgress, damaged, mismatches) = (clock.Now, -1, 0);
        while (offset < end)
        {
            var piece = file.GetPieceAt(offset);
            var nextOnDisk = piece == source.CurrentPiece ? piece + 1 : piece;
            read.AdvanceTo(nextOnDisk);
            var ready = FindReadyEnd(file, Math.Clamp(file.GetPieceOffset(nextOnDisk), offset, end), end);
            var sendLimit = ready == end ? end : ready - ReserveBytes;
            var before = offset;
            if (offset < sendLimit) offset = await CopyAsync(file, source, offset, sendLimit, output, cancellation);
            if (offset > before) lastProgress = clock.Now;
            if (offset > before || offset == end) continue;
            // The engine may not have written all received pieces to the file yet.
            var awaited = file.GetPieceAt(offset < sendLimit ? offset : Math.Min(ready, end - 1));
            if (offset < sendLimit && table.FindShared(file.Content.Entry) is { } replica
                && replica[replica.Entry.GetSliceIndex(awaited)] == SliceState.Held)
            {
                (damaged, mismatches) = (awaited, awaited == damaged ? mismatches + 1 : 1);
                if (mismatches > MaxMismatches) throw CreateFailure(file, offset, "repeatedly fails verification");
                await damage.ReportAsync(replica, awaited, cancellation);
                continue;
            }
            if (fetcher.IsUnobtainable(file, awaited))
                throw CreateFailure(file, offset, "is damaged, modified or no longer shared");
            if (clock.Now.Since(lastProgress) > StallTimeoutMs) throw CreateFailure(file, offset, "has stalled");
            // A holder may return while the client waits, but a repair without a source is not worth waiting for.
            var needsSource = !context.Response.HasStarted || awaited == damaged;
            var waitsForSpace = await fetcher.CheckAsync(read, awaited, needsSource, cancellation);
            if (!context.Response.HasStarted && clock.Now.Since(lastProgress) > FirstByteTimeoutMs)
                throw ModelEndpointException.Unavailable(waitsForSpace
                    ? $"{file.File.Path} needs space that other downloads from this node are using; retry when they " +
                        "have finished, or donate more with `weightswarm donate SIZE PATH`"
                    : $"{file.File.Path} is being fetched, but no data has arrived yet");
            var hasArrived = await fetcher.WaitForPieceAsync(read, awaited, _trickleInterval, cancellation);
            if (!hasArrived && offset < ready)
                offset = await CopyAsync(file, source, offset, offset + 1, output, cancellation);
        }
    }

    /// <summary>
    /// Returns the offset of the first byte at or after <paramref name="offset"/> that is not yet on this node, or
    /// <paramref name="end"/> if there is none.
    /// </summary>
    private long FindReadyEnd(ServedModelFile file, long offset, long end)
    {
        if (table.FindShared(file.Content.Entry) is not { } replica) return offset;
        var entry = file.Content.Entry;
        while (offset < end)
        {
            var piece = file.GetPieceAt(offset);
            var slice = entry.GetSliceIndex(piece);
            var (first, count) = entry.GetPieceRange(slice);
            if (replica[slice] == SliceState.Held) offset = file.GetPieceOffset(first + count);
            else if (replica.HasPiece(piece)) offset = file.GetPieceOffset(piece + 1);
            else return offset;
        }
        return end;
    }

    /// <summary>
    /// Sends bytes until <paramref name="end"/> or the first piece that fails verification; returns the offset reached.
    /// </summary>
    private async Task<long> CopyAsync(
        ServedModelFile file, VerifiedPieceReader source, long offset, long end, PipeWriter output,
        CancellationToken cancellation)
    {
        while (offset < end && table.FindShared(file.Content.Entry) is { } replica)
        {
            var piece = file.GetPieceAt(offset);
            var verified = await source.GetAsync(replica, piece);
            if (verified.IsEmpty) break;
            var rest = verified[(int)(offset - file.GetPieceOffset(piece))..];
            var sent = (int)Math.Min(end - offset, Math.Min(rest.Length, BlockBytes));
            rest.Span[..sent].CopyTo(output.GetSpan(sent));
            output.Advance(sent);
            offset += sent;
            if ((await output.FlushAsync(cancellation)).IsCompleted) return end;
        }
        return offset;
    }

    private ModelEndpointException CreateFailure(ServedModelFile file, long offset, string problem)
    {
        var model = file.Content.Entry.Model;
        LogSendFailed(model, file.File.Path, offset);
        return ModelEndpointException.Unavailable(
            $"{file.File.Path} of {model} {problem} on this node; see `weightswarm status`");
    }

    [LoggerMessage(2901, LogLevel.Warning, "{Model}: cannot send {File} beyond byte {Bytes}")]
    private partial void LogSendFailed(string model, string file, long bytes);
}
