using System.Collections;
using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// The CLI side of a model restore. Copies the <paramref name="stored"/> files that it may read, asks the daemon for
/// the torrent pieces that are still missing, and writes them to the staging folder.
/// </summary>
public sealed class PieceReceiver(
    AsyncDuplexStreamingCall<TransferRequest, TransferEvent> call, RestoreFileSelection selection,
    IEnumerable<StoredExtent> stored, RestoreStagingFolder staging, TimeProvider time, Action<RestoreProgress> report)
{
    // Limits how much is transferred again after the command is killed.
    private static readonly TimeSpan _saveInterval = TimeSpan.FromSeconds(5);

    private readonly Metainfo _metainfo = selection.Content.Metainfo;
    private readonly long _totalBytes = selection.Bytes;
    private readonly StagedPieceWriter _writer = new(selection, staging, report);
    private TransferDownload? _download;
    private long _doneBytes, _fetchedBytes;
    private byte[]? _buffer;

    // The chunk that continues the piece in the buffer.
    private (uint Piece, uint Offset) _next;

    /// <summary>
    /// Receives pieces from the daemon until the restore's staging folder has all that are needed. Returns the number
    /// of bytes that the daemon downloaded.
    /// </summary>
    /// <exception cref="CommandException">The target volume is full or faulty.</exception>
    /// <exception cref="RpcException">The daemon cannot get a piece. Those that arrived are kept.</exception>
    public async Task<long> ReceiveAsync(CancellationToken cancellation)
    {
        var staged = await _writer.FindStagedAsync(cancellation);
        try
        {
            await new StoredFileCopier(stored, selection, staging, report).CopyAsync(staged, cancellation);
            _doneBytes = selection.GetBytes(staged);
            var wanted = await RequestMissingAsync(staged, cancellation);
            var hasher = new ArrivingFileHasher(selection, staging, report, staged);
            if (await hasher.HashDuringAsync(() => TryReceiveAsync(staged, wanted, hasher, cancellation), cancellation))
                return _fetchedBytes;
            throw new IOException("the daemon ended the transfer early; run the same command again to resume");
        }
        finally
        {
            Save(staged);
        }
    }

    private async Task<BitArray> RequestMissingAsync(bool[] staged, CancellationToken cancellation)
    {
        var wanted = new BitArray(_metainfo.Pieces);
        foreach (var piece in selection.ListMissing(staged)) wanted[piece] = true;
        var bits = new byte[(wanted.Length + 7) / 8];
        wanted.CopyTo(bits, 0);
        await call.RequestStream.WriteAsync(
            new TransferRequest { Pieces = ByteString.CopyFrom(bits), StagingFolder = staging.Folder }, cancellation);
        return wanted;
    }

    private async Task<bool> TryReceiveAsync(
        bool[] staged, BitArray wanted, ArrivingFileHasher hasher, CancellationToken cancellation)
    {
        var savedAt = time.GetTimestamp();
        while (await call.ResponseStream.MoveNext(cancellation))
        {
            var step = call.ResponseStream.Current;
            if (step.Done is { } done)
            {
                _fetchedBytes = (long)done.BytesFetched;
                return true;
            }
            if (step.Download is { } download)
            {
                _download = download;
                Report("");
            }
            if (step.Chunk is not { } chunk || Collect(chunk, wanted) is not { IsEmpty: false } bytes) continue;
            var file = _writer.Write((int)chunk.Piece, bytes.Span);
            hasher.Add((int)chunk.Piece, bytes.Span);
            _doneBytes += bytes.Length;
            Report(file.Path);
            if (time.GetElapsedTime(savedAt) < _saveInterval) continue;
            Save(staged);
            savedAt = time.GetTimestamp();
        }
        return false;
    }

    /// <summary>Returns the piece that a chunk completes, valid until the next call; otherwise nothing.</summary>
    private ReadOnlyMemory<byte> Collect(TransferChunk chunk, BitArray wanted)
    {
        var (piece, end) = ((int)chunk.Piece, (long)chunk.Offset + chunk.Data.Length);
        var isInPlace = chunk.Offset == 0 || (chunk.Piece, chunk.Offset) == _next;
        if (chunk.Piece >= wanted.Length || !wanted[piece] || !isInPlace || end > _metainfo.GetPieceBytes(piece))
            throw new IOException($"the daemon sent data for piece {chunk.Piece} that was not requested");
        chunk.Data.CopyTo(_buffer ??= new byte[_metainfo.PieceLength], (int)chunk.Offset);
        _next = (chunk.Piece, (uint)end);
        return end < _metainfo.GetPieceBytes(piece) ? default : _buffer.AsMemory(0, (int)end);
    }

    private void Report(string file) => report(_download is null
        ? new RestoreProgress(RestorePhase.Copying, _doneBytes, _totalBytes, 0, 0, file)
        : new RestoreProgress(
            RestorePhase.Fetching, _doneBytes, _totalBytes, (int)_download.Sources, (long)_download.BytesPerSecond,
            ""));

    private void Save(bool[] staged)
    {
        try
        {
            if (selection.GetBytes(staged) > 0) staging.Pieces.Save(staged);
        }
        catch (IOException)
        {
            // The disk is full or faulty. The last saved progress is still valid, and the next write reports the cause.
        }
    }
}
