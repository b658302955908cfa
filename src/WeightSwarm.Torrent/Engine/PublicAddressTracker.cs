using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Derives the engine's public address from the replies of DHT nodes. Any thread may read it.</summary>
internal sealed class PublicAddressTracker
{
    private volatile IPAddress? _current;
    private (IPAddress? Address, string? Node) _previous;

    /// <summary>The last address that two different nodes reported in a row; null if there is none yet.</summary>
    public IPAddress? Current => _current;

    public void OnReported(IPAddress address, string node)
    {
        if (address.Equals(_previous.Address) && node != _previous.Node) _current = address;
        _previous = (address, node);
    }
}
