namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Orders the pieces of one model that readers (HTTP requests) are waiting for, so that they share the bandwidth.
/// Pieces that block a reader come first, in the order first requested. The readers' next pieces follow, round-robin.
/// Thread-safe.
/// </summary>
internal sealed class PieceRequestQueue
{
    // The pieces that are prioritised for all readers together, and the bounds for each reader.
    private const int TotalWindow = 32, MinWindow = 2, MaxWindow = 16;

    private readonly Lock _lock = new();
    private readonly List<(int Piece, int End)> _readers = [];
    // Kept until the piece arrives, so that a client which times out and retries does not lose its place.
    private readonly Dictionary<int, long> _tickets = [];
    private List<int> _order = [];
    private long _lastTicket;

    /// <summary>
    /// Adds a reader that is blocked on <paramref name="piece"/> and will read on up to, but not including,
    /// <paramref name="end"/>.
    /// </summary>
    public void Add(int piece, int end)
    {
        lock (_lock)
        {
            _readers.Add((piece, end));
            _tickets.TryAdd(piece, ++_lastTicket);
        }
    }

    /// <summary>Undoes one call to <see cref="Add"/> with the same arguments.</summary>
    public void Remove(int piece, int end)
    {
        lock (_lock) _readers.Remove((piece, end));
    }

    /// <summary>
    /// Returns the pieces to set deadlines for in the torrent engine, most urgent first. Pieces that no reader needs
    /// any more come last, because they would otherwise keep their old, earlier deadlines.
    /// </summary>
    /// <param name="isPending">Whether a piece is being fetched and has not arrived.</param>
    public IReadOnlyList<int> GetOrder(Func<int, bool> isPending)
    {
        lock (_lock)
        {
            foreach (var piece in _tickets.Keys.Where(p => !isPending(p) && !_readers.Exists(r => r.Piece == p)))
                _tickets.Remove(piece);
            var readers = _readers.OrderBy(reader => _tickets[reader.Piece]).ToList();
            var window = Math.Clamp(TotalWindow / Math.Max(1, readers.Count), MinWindow, MaxWindow);
            var wanted = Enumerable.Range(0, window).SelectMany(
                ahead => readers.Where(r => r.Piece + ahead < r.End).Select(r => r.Piece + ahead));
            return _order = [.. wanted.Concat(_order).Distinct().Where(isPending)];
        }
    }
}
