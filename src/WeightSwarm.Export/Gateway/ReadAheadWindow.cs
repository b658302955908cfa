using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;

namespace WeightSwarm.Export.Gateway;

/// <summary>
/// The buffered pieces of one request. The window grows only when the request has to wait although the holders have
/// reached its end, so neither a slow visitor nor a slow holder keeps much of the buffer. Not thread-safe.
/// </summary>
internal sealed class ReadAheadWindow(GatewayPieceBuffer buffer, ModelContent content, int lastPiece) : IDisposable
{
    private const long MaxBytes = 64 << 20;

    private readonly int _maxAhead = (int)Math.Max(2, MaxBytes / content.Metainfo.PieceLength);
    private readonly SortedList<int, BufferedPiece> _held = [];
    private int _ahead = 1;

    /// <summary>The pieces that come from holders, in the order of reading.</summary>
    public IEnumerable<PieceDownload> Downloads => _held.Values.Select(piece => piece.Download).OfType<PieceDownload>();

    /// <summary>Releases the earlier pieces and returns this one; null if the buffer has no space for it.</summary>
    public BufferedPiece? MoveTo(int piece)
    {
        if (_held.Remove(piece - 1, out var previous)) buffer.Release(previous);
        if (!TryHold(piece, isReadAhead: false)) return null;
        for (var next = piece + 1; next <= Math.Min(piece + _ahead, lastPiece); next++)
            if (!TryHold(next, isReadAhead: true)) break;
        return _held[piece];
    }

    /// <summary>Doubles the read-ahead of the next <see cref="MoveTo"/>, if the holders could use it.</summary>
    public bool TryGrow()
    {
        var isUsedUp = _held.Count > _ahead && _held.Values[^1].Download is { HasStarted: true };
        if (!isUsedUp || _ahead == _maxAhead) return false;
        _ahead = Math.Min(2 * _ahead, _maxAhead);
        return true;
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
