using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// One queue item for a run of consecutive verified pieces of a torrent; it grows until it is handled. Batching is
/// needed because loading a model reports every piece, up to a million per terabyte, while the consumer is busy loading
/// the next model. Thread-safe.
/// </summary>
internal sealed record VerifiedPieceBatch(PieceVerified First)
{
    private readonly Lock _lock = new();
    private int _count = 1;
    private bool _isClosed;

    /// <summary>Appends a piece; returns false if it is not the next in sequence or the batch is closed.</summary>
    public bool TryAppend(PieceVerified next)
    {
        lock (_lock)
        {
            if (_isClosed
                || (next.Key, next.AdditionId, next.Piece) != (First.Key, First.AdditionId, First.Piece + _count))
                return false;
            _count++;
            return true;
        }
    }

    /// <summary>Closes the batch and returns its pieces.</summary>
    public IEnumerable<int> Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            return Enumerable.Range(First.Piece, _count);
        }
    }
}
