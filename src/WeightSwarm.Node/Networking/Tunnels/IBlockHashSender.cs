using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>Answers a gateway's request for the block hashes of stored pieces.</summary>
internal interface IBlockHashSender
{
    /// <summary>The most pieces in one request.</summary>
    const int MaxPieces = 16;

    /// <summary>The size limit of one reply: the hashes of the largest piece, and their framing.</summary>
    const int MaxMessageBytes = (int)(PieceLength.Max / PieceLength.LeafBytes * Hash256.Size) + 1024;

    /// <summary>Writes one reply for each piece of an untrusted request.</summary>
    /// <exception cref="InvalidDataException">The request names no model, or too many pieces.</exception>
    Task SendAsync(V1.TunnelRequest request, Stream tunnel, CancellationToken cancellation);
}
