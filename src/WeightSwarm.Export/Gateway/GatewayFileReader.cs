using System.Buffers;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// Reads a file for a visitor piece by piece, so that neither memory nor disk needs space for all of it. Every block is
/// verified after its last read from a disk.
/// </summary>
internal sealed class GatewayFileReader(
    ServedModelFile file, ByteRange range, Visitor visitor, GatewayPolicy policy, GatewayPieceBuffer buffer,
    HolderPieceFetcher fetcher, Clock clock) : IVerifiedFileReader
{
    private const int ChunkBytes = VerifiedPiece.ChunkBytes, BlockBytes = PieceLength.LeafBytes, MaxRereads = 2;
    private const long RefreshMs = 2_000;

    // Block hashes cost a holder a tunnel and a second read, so they are requested only for a piece that is slow.
    private const long FirstLeavesMs = 400, LaterLeavesMs = 3_000;

    private static readonly TimeSpan _waitTime = TimeSpan.FromMilliseconds(500);

    private readonly ReadAheadWindow _window = new(buffer, file.Content, file.GetPieceAt(range.Last));
    private byte[]? _chunk;
    private BufferedPiece? _current;
    private PieceDemand? _demand;
    private int _piece = -1, _offsetInPiece, _rereads;
    private Instant _reachedAt, _refreshedAt;

    public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation)
    {
        var piece = file.GetPieceAt(offset);
        if (piece != _piece) (_piece, _current, _rereads, _reachedAt) = (piece, null, 0, clock.Now);
        _offsetInPiece = (int)(offset - file.GetPieceOffset(piece));
        while (true)
        {
            if (_current is null || clock.Now.Since(_refreshedAt) > RefreshMs) await RefreshAsync(cancellation);
            if (_current is null) return default;
            if (await TryReadAsync(_current) is { } bytes) return bytes;
            // A damaged piece of this node's own replica comes from a holder next time.
            _window.Discard(piece);
            _current = null;
            if (++_rereads > MaxRereads)
                throw ModelEndpointException.Temporary(
                    $"{file.File.Path} of {file.Content.Entry.Model} cannot be read on this gateway; try again later");
        }
    }

    public async Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation)
    {
        if (_current is null)
        {
            await Task.Delay(_waitTime, clock.Time, cancellation);
            return new ReadDelay("needs buffer space that this gateway lacks now; try again later", IsFetching: false);
        }
        if (_window.TryGrow()) MoveWindow();
        var isSlow = clock.Now.Since(_reachedAt) > (offset == range.First ? FirstLeavesMs : LaterLeavesMs);
        if (isSlow) _demand?.RequestLeaves();
        var progress = _current.Download?.WaitAsync(_offsetInPiece) ?? _current.Local!;
        await progress.WaitAsync(_waitTime, clock.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _current.Download is null || _demand!.HasSource
            ? new ReadDelay("is arriving too slowly from the nodes that store it; try again later")
            : new ReadDelay("is on no node that can send it now; try again later", IsFetching: false);
    }

    public void ExpectRetry(TimeSpan delay)
    {
        if (_current?.Download is not { } download || _demand is null || !policy.IsOpen) return;
        _demand.Update([download], _offsetInPiece);
        buffer.KeepForRetry(_current, _demand, delay);
        _demand = null;
    }

    public void Dispose()
    {
        _demand?.Dispose();
        _window.Dispose();
        if (_chunk is not null) ArrayPool<byte>.Shared.Return(_chunk);
    }

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        // A pause, a withdrawal or a new rule also ends the downloads that are running.
        policy.CheckOpen();
        await policy.GetModelAsync(file.Content.Entry.ModelId, cancellation);
        _refreshedAt = clock.Now;
        MoveWindow();
    }

    private void MoveWindow()
    {
        _current = _window.MoveTo(_piece);
        var downloads = _window.Downloads.ToList();
        if (downloads.Count > 0) _demand ??= fetcher.AddDemand(file.Content, visitor.Key);
        _demand?.Update(downloads, _current?.Download is null ? 0 : _offsetInPiece);
    }

    /// <summary>Returns the next bytes; empty if they have not arrived, and null to load the piece again.</summary>
    private async Task<ReadOnlyMemory<byte>?> TryReadAsync(BufferedPiece piece)
    {
        if (piece.HasFailed) return null;
        var first = _offsetInPiece - _offsetInPiece % BlockBytes;
        var count = (int)Math.Min(ChunkBytes, file.Content.Metainfo.GetPieceBytes(_piece) - first);
        var source = piece.Local is { IsCompletedSuccessfully: true } local ? await local : null;
        if (piece.Download is { } download)
        {
            count = download.CountReadable(first, ChunkBytes / BlockBytes);
            if (count > 0) source = new(Disk.Of(Path.GetDirectoryName(piece.Path)!), piece.Path, 0, download.Leaves!);
            else if (buffer.FindReplica(file.Content, _piece) is not null) return null;
        }
        if (source is null) return ReadOnlyMemory<byte>.Empty;
        if (piece.Memory is { } verified) return verified.AsMemory(_offsetInPiece..(first + count));

        _chunk ??= ArrayPool<byte>.Shared.Rent(ChunkBytes);
        var blocks = _chunk.AsMemory(0, count);
        if (await source.TryReadAsync(first, blocks)) return blocks[(_offsetInPiece - first)..];
        // The read may still be running, so its buffer is not used again.
        _chunk = null;
        return null;
    }
}
