namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>Stores an unverified block at an offset in its piece. Calls do not overlap.</summary>
public delegate void PieceBlockWriter(int offset, ReadOnlySpan<byte> block);

/// <summary>A piece to fetch from holders for the public gateway.</summary>
public sealed class PieceRequest(int piece)
{
    /// <summary>The piece's index in its torrent.</summary>
    public int Piece => piece;

    /// <summary>Whether a visitor is waiting for it, so that it goes before read-ahead. Thread-safe.</summary>
    public bool IsUrgent { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
