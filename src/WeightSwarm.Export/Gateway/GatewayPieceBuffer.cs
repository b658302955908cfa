using System.Buffers;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// The pieces that visitors are reading or about to read; visitors of one piece share it. A piece from a holder is a
/// file in the state folder, never in donated space, and is deleted half a minute after its last use. Thread-safe.
/// </summary>
/// <remarks>
/// A piece of this node's replica is sent from the memory in which it was verified. If a crowd has used that memory
/// up, only the piece's block hashes are kept, and each block is read and checked again when it is sent.
/// </remarks>
public sealed class GatewayPieceBuffer(
    IReadOnlyReplicaTable table, PieceDamageReporter damage, StateFolder state, IVolumeInspector volumes, Clock clock)
{
    private const long MaxBytes = 4L << 30, MaxMemoryBytes = 64 << 20, FreeSpaceDivisor = 4;

    // Each piece keeps 0.2% of its size in memory, as block hashes.
    private const int MaxPieces = 1024;

    // Long enough for a client that timed out to retry, and to find its piece further along.
    private static readonly TimeSpan _keepTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 Model, int Piece), BufferedPiece> _pieces = [];
    // Longest unused first.
    private readonly LinkedList<BufferedPiece> _unused = [];
    private long _bytes, _memoryBytes;

    private string Folder => Path.Combine(state.FolderPath, "gateway-buffer");

    /// <summary>Deletes what an earlier run of the daemon left behind. Call before the first request.</summary>
    public void DeleteLeftovers() => TryDelete(() => Directory.Delete(Folder, recursive: true));

    /// <summary>Returns this node's replica of the model if it has the piece; otherwise null.</summary>
    internal IReadOnlyReplica? FindReplica(ModelContent content, int piece) =>
        table.FindShared(content.Entry) is { } replica && replica[replica.Entry.GetSliceIndex(piece)] == SliceState.Held
            ? replica : null;

    /// <summary>
    /// Returns a piece, and keeps it until <see cref="Release"/>; null if there is no space. Read-ahead gets only half
    /// of the space.
    /// </summary>
    /// <exception cref="IOException">The buffer's folder cannot be created.</exception>
    internal BufferedPiece? TryAcquire(ModelContent content, int piece, bool isReadAhead)
    {
        var key = (content.Entry.ModelId, piece);
        var replica = FindReplica(content, piece);
        var bytes = replica is null ? content.Metainfo.GetPieceBytes(piece) : 0;
        var freeBytes = replica is null ? GetFreeBytes() : 0;
        lock (_lock)
        {
            if (!_pieces.TryGetValue(key, out var found) || found.HasFailed)
            {
                if (!TryMakeSpace(bytes, freeBytes, divisor: isReadAhead ? 2 : 1)) return null;
                _pieces[key] = found = replica is null ? CreateDownload(content, piece)
                    : CreateLocal(replica, content, piece);
                _bytes += bytes;
            }
            found.StopKeeping();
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
            FreeMemory(piece);
            var isWorthKeeping = !piece.HasFailed && piece is not { Download.HasStarted: false, Retry: null };
            if (isBad || !isListed || !isWorthKeeping)
            {
                Drop(piece);
                return;
            }
            _unused.AddLast(piece.Node);
            var keepTime = _keepTime + (piece.Retry?.Delay ?? TimeSpan.Zero);
            piece.Expiry = clock.Time.CreateTimer(_ => Expire(piece), null, keepTime, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Takes over the demand for an acquired piece, until it is acquired again or dropped.</summary>
    internal void KeepForRetry(BufferedPiece piece, PieceDemand demand, TimeSpan delay)
    {
        lock (_lock)
        {
            piece.StopKeeping();
            piece.Retry = (demand, delay);
        }
    }

    private BufferedPiece CreateLocal(IReadOnlyReplica replica, ModelContent content, int piece)
    {
        var bytes = (int)content.Metainfo.GetPieceBytes(piece);
        var copy = _memoryBytes + bytes <= MaxMemoryBytes ? ArrayPool<byte>.Shared.Rent(bytes) : null;
        _memoryBytes += copy?.Length ?? 0;
        return new((content.Entry.ModelId, piece))
        {
            Local = Task.Run(() => VerifyAsync(replica, content, piece, copy)),
            Memory = copy,
        };
    }

    private void FreeMemory(BufferedPiece piece)
    {
        if (piece.Memory is not { } memory) return;
        piece.Memory = null;
        _memoryBytes -= memory.Length;
        // Any other read may still be running.
        if (piece.Local is { IsCompletedSuccessfully: true, Result: not null }) ArrayPool<byte>.Shared.Return(memory);
    }

    /// <summary>Verifies a piece in place. Returns null if it is damaged, and has it repaired.</summary>
    private async Task<VerifiedPiece?> VerifyAsync(
        IReadOnlyReplica replica, ModelContent content, int piece, byte[]? copy)
    {
        var source = replica.GetSource(replica.Entry.GetSliceIndex(piece));
        var verified = await VerifiedPiece.OpenAsync(source, content.Metainfo, piece, copy);
        if (verified is null && FindReplica(content, piece) == replica)
            await damage.ReportAsync(replica, piece, CancellationToken.None);
        return verified;
    }

    private BufferedPiece CreateDownload(ModelContent content, int piece)
    {
        Directory.CreateDirectory(Folder);
        var path = Path.Combine(Folder, Guid.NewGuid().ToString("N"));
        return new BufferedPiece((content.Entry.ModelId, piece))
        {
            Download = new PieceDownload(content.Metainfo, piece, Write, clock.Time),
            Path = path,
            Bytes = content.Metainfo.GetPieceBytes(piece),
        };

        // The file is opened for each block, because a thousand pieces may be waiting for their turn.
        void Write(int offset, ReadOnlySpan<byte> block)
        {
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(file, block, offset);
        }
    }

    // The node deletes replicas to keep a volume's reserve free, so the buffer stays well clear of it.
    private long GetFreeBytes() =>
        volumes.GetVolume(state.FolderPath) is { } volume ? volume.FreeBytes - 2 * volume.ReserveBytes : 0;

    private bool TryMakeSpace(long bytes, long freeBytes, int divisor)
    {
        // Counting the reserved bytes as written overstates the free space by at most a third of it.
        var capacity = Math.Min(MaxBytes, (freeBytes + _bytes) / FreeSpaceDivisor) / divisor;
        while (_pieces.Count >= MaxPieces / divisor || (bytes > 0 && _bytes + bytes > capacity))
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
        piece.StopKeeping();
        if (_pieces.GetValueOrDefault(piece.Key) == piece) _pieces.Remove(piece.Key);
        _bytes -= piece.Bytes;
        if (piece.Download is not { } download) return;
        download.Stop();
        _ = Task.Run(() => TryDelete(() => File.Delete(piece.Path)));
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
