using System.Net;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Tracks the external TCP ports that routers forward to two local ports: the torrent engine's own, and the other port
/// given to <see cref="ITorrentEngine.MapPortAsync"/>.
/// </summary>
internal sealed class RouterPortMappingTracker
{
    private readonly Lock _lock = new();
    private readonly Dictionary<PortMappingKey, (int Port, IPAddress? Router, long Order)> _mapped = [];
    private int _otherPort;
    private HashSet<int> _others = [], _own = [];
    private long _order;

    /// <summary>
    /// Identifies a router port mapping. libtorrent's <c>Number</c> is unique only for one <c>Protocol</c> (0 NAT-PMP,
    /// 1 UPnP) and local <c>Address</c>.
    /// </summary>
    public readonly record struct PortMappingKey(ulong Protocol, string Address, int Number);

    /// <summary>The local port, besides the engine's own, that the router was asked to forward; 0 if none.</summary>
    public int OtherPort
    {
        get
        {
            lock (_lock) return _otherPort;
        }
    }

    /// <summary>
    /// Records libtorrent's mapping numbers for <paramref name="port"/> and for the engine's own port.
    /// </summary>
    public void RecordRequest(int port, IEnumerable<int> portMappings, IEnumerable<int> engineMappings)
    {
        lock (_lock) (_otherPort, _others, _own) = (port, [.. portMappings], [.. engineMappings]);
    }

    /// <summary>Clears all requested port mappings and returns their libtorrent mapping numbers.</summary>
    public IReadOnlyList<int> ReleaseAll()
    {
        lock (_lock)
        {
            int[] numbers = [.. _others.Union(_own)];
            foreach (var mapping in _mapped.Keys.Where(m => numbers.Contains(m.Number)).ToList())
                _mapped.Remove(mapping);
            (_others, _own) = ([], []);
            return numbers;
        }
    }

    /// <summary>The external address of the latest mapping that came with one.</summary>
    public IPAddress? RouterAddress
    {
        get
        {
            lock (_lock)
                return _mapped.Values.OrderBy(m => m.Order).LastOrDefault(m => m.Router is not null).Router;
        }
    }

    public void OnMapped(PortMappingKey mapping, int port, IPAddress? router = null)
    {
        lock (_lock) _mapped[mapping] = (port, router, ++_order);
    }

    /// <summary>Records that a mapping failed or was lost.</summary>
    public void OnMappingFailed(PortMappingKey mapping)
    {
        lock (_lock) _mapped.Remove(mapping);
    }

    /// <summary>Drops the mappings to addresses that this machine no longer has.</summary>
    public void RetainAddresses(IReadOnlySet<string> addresses)
    {
        lock (_lock)
            foreach (var mapping in _mapped.Keys.Where(m => !addresses.Contains(m.Address)).ToList())
                _mapped.Remove(mapping);
    }

    /// <summary>
    /// Returns the external port forwarded to <see cref="OtherPort"/> if <paramref name="isOther"/> is set, or else to
    /// the engine; null if there is none.
    /// </summary>
    public int? GetExternalPort(bool isOther)
    {
        lock (_lock)
            return _mapped.Where(m => _others.Contains(m.Key.Number) == isOther).OrderByDescending(m => m.Value.Order)
                .Select(m => (int?)m.Value.Port).FirstOrDefault();
    }
}
