using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Streaming;

namespace WeightSwarm.Export.Gateway;

/// <summary>A piece in the <see cref="GatewayPieceBuffer"/>, whose lock guards the mutable members.</summary>
internal sealed class BufferedPiece((Hash256 Model, int Piece) key)
{
    public (Hash256 Model, int Piece) Key => key;

    /// <summary>Verifies the piece in this node's replica, and gives null on failure. Null for a download.</summary>
    public Task<VerifiedPiece?>? Local { get; init; }

    /// <summary>
    /// A pooled array that starts with the bytes that <see cref="Local"/> verifies; null if they are not kept. It does
    /// not change while the piece has readers.
    /// </summary>
    public byte[]? Memory { get; set; }

    /// <summary>Writes the piece to <see cref="Path"/>; null if it is read from this node's replica.</summary>
    public PieceDownload? Download { get; init; }

    public string Path { get; init; } = "";

    /// <summary>The final size of the file at <see cref="Path"/>; 0 if there is none.</summary>
    public long Bytes { get; init; }

    public bool HasFailed => Download is { IsStopped: true }
        || Local is { IsCompletedSuccessfully: true, Result: null } or { IsFaulted: true };

    /// <summary>The piece's place among those without readers.</summary>
    public LinkedListNode<BufferedPiece> Node => field ??= new(this);

    public int Readers { get; set; }

    public ITimer? Expiry { get; set; }

    /// <summary>Keeps the download going for a visitor who was told to come back after a delay.</summary>
    public (PieceDemand Demand, TimeSpan Delay)? Retry { get; set; }

    /// <summary>Ends what kept the piece while it had no readers.</summary>
    public void StopKeeping()
    {
        Node.List?.Remove(Node);
        Expiry?.Dispose();
        Retry?.Demand.Dispose();
        Retry = null;
    }
}
