namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>A TLS connection of the tunnel protocol. Disposing of it closes everything beneath it.</summary>
/// <param name="stream">The decrypted bytes.</param>
/// <param name="peer">The node that the TLS handshake authenticated.</param>
/// <param name="close">Releases the connection.</param>
internal sealed class TunnelConnection(Stream stream, NodeId peer, Action close) : IDisposable
{
    public Stream Stream => stream;
    public NodeId Peer => peer;

    public void Dispose() => close();
}
