using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Reads files from this node's replicas, into which the torrent engine fetches what is missing. Each piece is verified
/// in memory; a corrupt one is repaired from peers, or the read fails.
/// </summary>
internal sealed partial class ReplicaFileSource(
    IReadOnlyReplicaTable table, OnDemandFetcher fetcher, PieceDamageReporter damage, ILogger<ReplicaFileSource> log)
    : IModelFileSource
{
    public async Task<IVerifiedFileReader> OpenAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        if (file.Attached is { } attached) return attached.Open();
        var read = await fetcher.RequestAsync(file, range, context);
        return new Reader(read, context.Response, table, fetcher, damage, log);
    }

    [LoggerMessage(2901, LogLevel.Warning, "{Model}: cannot send {File} beyond byte {Bytes}")]
    private static partial void LogSendFailed(ILogger log, string model, string file, long bytes);

    private sealed class Reader(
        ActiveRangeRead read, HttpResponse response, IReadOnlyReplicaTable table, OnDemandFetcher fetcher,
        PieceDamageReporter damage, ILogger log) : IVerifiedFileReader
    {
        private const int ChunkBytes = 1 << 20, MaxMismatches = 2;

        private static readonly TimeSpan _waitTime = TimeSpan.FromSeconds(2);

        private readonly VerifiedPieceReader _pieces = new(read.File, read.LastPiece);
        private int _damaged = -1, _mismatches;

        public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation)
        {
            var piece = read.File.GetPieceAt(offset);
            var slice = read.Entry.GetSliceIndex(piece);
            while (table.FindShared(read.Entry) is { } replica)
            {
                var isHeld = replica[slice] == SliceState.Held;
                if (!isHeld && piece != _pieces.CurrentPiece && !replica.HasPiece(piece)) break;
                if (await _pieces.GetAsync(replica, piece) is { IsEmpty: false } verified)
                {
                    read.AdvanceTo(piece + 1);
                    var rest = verified[(int)(offset - read.File.GetPieceOffset(piece))..];
                    return rest[..Math.Min(rest.Length, ChunkBytes)];
                }
                // The engine may not have written all received pieces to the file yet.
                if (!isHeld || replica[slice] != SliceState.Held) break;
                (_damaged, _mismatches) = (piece, piece == _damaged ? _mismatches + 1 : 1);
                if (_mismatches > MaxMismatches) throw CreateFailure(offset, "repeatedly fails verification");
                await damage.ReportAsync(replica, piece, cancellation);
            }
            return default;
        }

        public async Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation)
        {
            var piece = read.File.GetPieceAt(offset);
            if (fetcher.IsUnobtainable(read.File, piece))
                throw CreateFailure(offset, "is damaged, modified or no longer shared");
            // A holder may return while the client waits, but a repair without a source is not worth waiting for.
            var needsSource = !response.HasStarted || piece == _damaged;
            var waitsForSpace = await fetcher.CheckAsync(read, piece, needsSource, cancellation);
            await fetcher.WaitForPieceAsync(read, piece, _waitTime, cancellation);
            return new ReadDelay(waitsForSpace
                ? "needs space that other downloads from this node are using; retry when they have finished, or " +
                    "donate more with `weightswarm donate SIZE PATH`"
                : "is being fetched, but no data has arrived yet");
        }

        public void Dispose()
        {
            _pieces.Dispose();
            read.Dispose();
        }

        private ModelEndpointException CreateFailure(long offset, string problem)
        {
            LogSendFailed(log, read.Entry.Model, read.File.File.Path, offset);
            return ModelEndpointException.Unavailable(
                $"{read.File.File.Path} of {read.Entry.Model} {problem} on this node; see `weightswarm status`");
        }
    }
}
