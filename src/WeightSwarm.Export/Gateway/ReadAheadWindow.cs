using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// The buffered pieces of one request. The window grows only when the request has to wait for a piece, so a slow
/// visitor keeps little of the buffer. Not thread-safe.
/// </summary>
internal sealed class ReadAheadWindow(GatewayPieceBuffer buffer, ModelContent content, int lastPiece) : IDisposable
{
    private const long MaxBytes = 64 << 20;

    private readonly int _maxAhead = (int)Math.Max(2, MaxBytes / content.Metainfo.PieceLength);
    private readonly Dictionary<int, BufferedPiece> _held = [];
    private int _ahead = 1, _grownAt = -1;

    /// <summary>Releases the earlier pieces and returns this one; null if the buffer has no space for it.</summary>
    public BufferedPiece? MoveTo(int piece)
    {
        if (_held.Remove(piece - 1, out var previous)) buffer.Release(previous);
        // Read-ahead may have failed long ago, through a connection that has since been replaced.
        if (_held.GetValueOrDefault(piece) is { HasFailed: true }) Discard(piece);
        if (!TryHold(piece, isReadAhead: false)) return null;
        var current = _held[piece];
        current.Request.IsUrgent = true;
        if (!current.Loaded.IsCompleted && current.Bytes > 0 && piece != _grownAt)
            (_ahead, _grownAt) = (Math.Min(2 * _ahead, _maxAhead), piece);
        for (var next = piece + 1; next <= Math.Min(piece + _ahead, lastPiece); next++)
            if (!TryHold(next, isReadAhead: true)) break;
        return current;
    }

    /// <summary>Makes the next <see cref="MoveTo"/> load a piece again.</summary>
    public void Discard(int piece)
    {
        if (_held.Remove(piece, out var bad)) buffer.Release(bad, isBad: true);
    }

    public void Dispose()
    {
        foreach (var piece in _held.Values) buffer.Release(piece);
        _held.Clear();
    }

    private bool TryHold(int piece, bool isReadAhead)
    {
        if (_held.ContainsKey(piece)) return true;
        if (buffer.TryAcquire(content, piece, isReadAhead) is not { } acquired) return false;
        _held[piece] = acquired;
        return true;
    }
}
