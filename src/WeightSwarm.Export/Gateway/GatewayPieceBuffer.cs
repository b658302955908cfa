using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// The pieces that visitors are reading or about to read; visitors of one piece share it. A piece from a holder is a
/// file in the state folder, never in donated space, and is deleted half a minute after its last use. Thread-safe.
/// </summary>
public sealed class GatewayPieceBuffer(
    GatewayPieceLoader loader, StateFolder state, IVolumeInspector volumes, Clock clock)
{
    private const long MaxBytes = 4L << 30, FreeSpaceDivisor = 4;

    // Each piece keeps 0.2% of its size in memory, as block hashes.
    private const int MaxPieces = 1024;

    // Long enough for a client that timed out to retry, and to find its piece further along.
    private static readonly TimeSpan _keepTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 Model, int Piece), BufferedPiece> _pieces = [];
    // Longest unused first.
    private readonly LinkedList<BufferedPiece> _unused = [];
    private long _bytes;

    private string Folder => Path.Combine(state.FolderPath, "gateway-buffer");

    /// <summary>Deletes what an earlier run of the daemon left behind. Call before the first request.</summary>
    public void DeleteLeftovers() => TryDelete(() => Directory.Delete(Folder, recursive: true));

    /// <summary>
    /// Starts loading a piece, and keeps it until <see cref="Release"/>. Returns null if there is no space. Read-ahead
    /// gets only half of the space.
    /// </summary>
    internal BufferedPiece? TryAcquire(ModelContent content, int piece, bool isReadAhead)
    {
        var key = (content.Entry.ModelId, piece);
        var replica = loader.FindReplica(content, piece);
        var bytes = replica is null ? content.Metainfo.GetPieceBytes(piece) : 0;
        var freeBytes = replica is null ? GetFreeBytes() : 0;
        lock (_lock)
        {
            if (!_pieces.TryGetValue(key, out var found) || found.HasFailed)
            {
                if (!TryMakeSpace(bytes, freeBytes, divisor: isReadAhead ? 2 : 1)) return null;
                var path = Path.Combine(Folder, Guid.NewGuid().ToString("N"));
                _bytes += bytes;
                _pieces[key] = found = new BufferedPiece(key.ModelId, piece, bytes, path, (request, stop) =>
                    replica is null ? DownloadAsync(content, request, path, stop)
                    : loader.OpenAsync(replica, content, piece, stop));
            }
            if (found.Node.List is not null) _unused.Remove(found.Node);
            found.Expiry?.Dispose();
            found.Readers++;
            return found;
        }
    }

    /// <summary>
    /// Undoes one <see cref="TryAcquire"/>. With <paramref name="isBad"/>, the next call loads the piece again.
    /// </summary>
    internal void Release(BufferedPiece piece, bool isBad = false)
    {
        lock (_lock)
        {
            var isListed = _pieces.GetValueOrDefault(piece.Key) == piece;
            if (isBad && isListed) _pieces.Remove(piece.Key);
            if (--piece.Readers > 0) return;
            var isWorthKeeping = piece.Loaded.IsCompleted ? !piece.HasFailed : piece.Request.IsUrgent;
            if (isBad || !isListed || !isWorthKeeping)
            {
                Drop(piece);
                return;
            }
            _unused.AddLast(piece.Node);
            piece.Expiry = clock.Time.CreateTimer(_ => Expire(piece), null, _keepTime, Timeout.InfiniteTimeSpan);
        }
    }

    private Task<VerifiedPiece?> DownloadAsync(
        ModelContent content, PieceRequest request, string path, CancellationToken cancellation)
    {
        Directory.CreateDirectory(Folder);
        return loader.DownloadAsync(content, request, path, cancellation);
    }

    // The node deletes replicas to keep a volume's reserve free, so the buffer stays well clear of it.
    private long GetFreeBytes() =>
        volumes.GetVolume(state.FolderPath) is { } volume ? volume.FreeBytes - 2 * volume.ReserveBytes : 0;

    private bool TryMakeSpace(long bytes, long freeBytes, int divisor)
    {
        // Counting the reserved bytes as written overstates the free space by at most a third of it.
        var capacity = Math.Min(MaxBytes, (freeBytes + _bytes) / FreeSpaceDivisor) / divisor;
        while (_pieces.Count >= MaxPieces / divisor || bytes > 0 && _bytes + bytes > capacity)
        {
            if (_unused.First is not { } oldest) return false;
            Drop(oldest.Value);
        }
        return true;
    }

    private void Expire(BufferedPiece piece)
    {
        lock (_lock)
            if (piece.Node.List is not null) Drop(piece);
    }

    private void Drop(BufferedPiece piece)
    {
        if (piece.Node.List is not null) _unused.Remove(piece.Node);
        if (_pieces.GetValueOrDefault(piece.Key) == piece) _pieces.Remove(piece.Key);
        _bytes -= piece.Bytes;
        _ = Task.Run(async () =>
        {
            await piece.DisposeAsync();
            if (piece.Bytes > 0) TryDelete(() => File.Delete(piece.Path));
        });
    }

    private static void TryDelete(Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // There is nothing to delete, or the disk is faulty. The next start tries again.
        }
    }
}
