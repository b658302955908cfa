using System.Buffers;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Reads and verifies a file's pieces, up to <paramref name="lastPiece"/>, for one client. It reads ahead while the
/// current piece is sent, keeping up to four pieces in memory, or two if they are 16 MiB or larger.
/// </summary>
internal sealed class VerifiedPieceReader(ServedModelFile file, int lastPiece) : IDisposable
{
    private const long ReadAheadBytes = 16 << 20;

    private readonly int _depth = (int)Math.Clamp(ReadAheadBytes / file.Content.Metainfo.PieceLength, 1, 3);
    private readonly Queue<(int Piece, Task<byte[]?> Bytes)> _ahead = new();
    private (int Piece, byte[] Bytes)? _current;

    /// <summary>The piece that is in memory and needs no further read from disk; null if none.</summary>
    public int? CurrentPiece => _current?.Piece;

    /// <summary>Returns a piece's bytes, valid until the next call; empty if it is corrupt or not on disk.</summary>
    /// <exception cref="VolumeNotRespondingException">The piece's disk hangs.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> GetAsync(IReadOnlyReplica replica, int piece)
    {
        if (_current?.Piece != piece)
        {
            ReturnCurrent();
            if (!_ahead.TryPeek(out var next) || next.Piece != piece) _ahead.Clear();
            Fill(replica, piece);
            if (await _ahead.Dequeue().Bytes is not { } bytes)
            {
                // Pieces that were read ahead may have been repaired by the time they are needed.
                _ahead.Clear();
                return default;
            }
            _current = (piece, bytes);
        }
        return _current.Value.Bytes.AsMemory(0, (int)file.Content.Metainfo.GetPieceBytes(piece));
    }

    /// <summary>
    /// Returns the current piece's buffer to the pool. The buffers of unfinished reads are left to the garbage
    /// collector.
    /// </summary>
    public void Dispose() => ReturnCurrent();

    private void Fill(IReadOnlyReplica replica, int piece)
    {
        for (var next = piece + _ahead.Count; next <= Math.Min(piece + _depth, lastPiece); next++)
        {
            if (next > piece && replica[replica.Entry.GetSliceIndex(next)] != SliceState.Held) return;
            var (wanted, source) = (next, replica.GetSource(replica.Entry.GetSliceIndex(next)));
            _ahead.Enqueue((wanted, source.Disk.RunAsync(() => Read(source, wanted))));
        }
    }

    private byte[]? Read(LocalPieceSource folder, int piece)
    {
        var length = (int)file.Content.Metainfo.GetPieceBytes(piece);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        if (folder.TryRead(file.Content.Metainfo, piece, buffer.AsMemory(0, length))) return buffer;
        ArrayPool<byte>.Shared.Return(buffer);
        return null;
    }

    private void ReturnCurrent()
    {
        if (_current is { } done) ArrayPool<byte>.Shared.Return(done.Bytes);
        _current = null;
    }
}
