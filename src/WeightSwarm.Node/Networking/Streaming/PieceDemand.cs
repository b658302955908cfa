namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>One HTTP request's place in a <see cref="BlockQueue"/>, until it is disposed of.</summary>
public sealed class PieceDemand : IDisposable
{
    private readonly BlockQueue _queue;

    internal PieceDemand(BlockQueue queue, IPAddress visitor) => (_queue, Visitor) = (queue, visitor);

    /// <summary>Whether a holder is sending the first piece, or may be about to.</summary>
    public bool HasSource => _queue.HasSource(this);

    internal IPAddress Visitor { get; }

    internal IReadOnlyList<PieceDownload> Pieces { get; set; } = [];

    /// <summary>The offset of the first byte that is wanted from the first piece.</summary>
    internal int Offset { get; set; }

    /// <summary>The number of the last turn that it took.</summary>
    internal long Turn { get; set; }

    /// <summary>The holders that were asked for the first piece's block hashes; null if those are not wanted.</summary>
    internal HashSet<NodeId>? AskedForLeaves { get; set; }

    /// <summary>Replaces the pieces to fetch. They are in the order of reading, from an offset in the first.</summary>
    public void Update(IReadOnlyList<PieceDownload> pieces, int offset) => _queue.Update(this, pieces, offset);

    /// <summary>Has the first piece's block hashes fetched, so that it can be read before it is complete.</summary>
    public void RequestLeaves() => _queue.RequestLeaves(this);

    /// <inheritdoc/>
    public void Dispose() => _queue.Remove(this);
}
