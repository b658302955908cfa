using System.Runtime.CompilerServices;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Sums what running and closed torrent engines have exchanged with other machines. Thread-safe.</summary>
internal sealed class EngineTraffic
{
    // libtorrent assumes a header of this size for each segment, and another for its acknowledgement.
    private const int TcpHeaderBytes = 40, SegmentBytes = 1460;
    private const int UdpHeaderBytes = 28;

    private readonly Lock _lock = new();
    private readonly ConditionalWeakTable<object, Counted> _counted = [];
    private WireBytes _all, _dht;
    private volatile bool _hasCallerFromInternet;

    /// <summary>Whether a BitTorrent peer has connected from a public address, as of the last update.</summary>
    public bool HasCallerFromInternet => _hasCallerFromInternet;

    /// <summary>Returns all traffic, and the DHT's part of it.</summary>
    public (WireBytes All, WireBytes Dht) GetTotals()
    {
        lock (_lock) return (_all, _dht);
    }

    /// <summary>Adds the growth of an engine's counters since its last update.</summary>
    public void Update(object engine, IReadOnlyDictionary<string, long> counters)
    {
        if (Read("peer.incoming_public_connections") > 0) _hasCallerFromInternet = true;
        var loopbackPayload = Read("net.sent_loopback_payload_bytes") + Read("net.recv_loopback_payload_bytes");
        var loopbackHeaders = loopbackPayload * TcpHeaderBytes / SegmentBytes;
        lock (_lock)
        {
            var counted = _counted.GetValue(engine, _ => new Counted());
            _all = _all.Add(Advance(ref counted.All, ReadAll("sent", "out"), ReadAll("recv", "in")));
            _dht = _dht.Add(Advance(ref counted.Dht, ReadDht("out"), ReadDht("in")));
        }

        long Read(string name) => counters.GetValueOrDefault(name);

        long ReadDht(string way) => Read($"dht.dht_bytes_{way}") + UdpHeaderBytes * Read($"dht.dht_messages_{way}");

        long ReadAll(string way, string dhtWay)
        {
            var content = Read($"net.{way}_bytes") + Read($"net.{way}_tracker_bytes") + Read($"dht.dht_bytes_{dhtWay}");
            // Tunnels and origins reach the engine over loopback. Their own sockets count them.
            var loopback = Read($"net.{way}_loopback_payload_bytes") + loopbackHeaders;
            return content + Read($"net.{way}_ip_overhead_bytes") - loopback;
        }
    }

    // Concurrent readings may arrive out of order.
    private static WireBytes Advance(ref WireBytes counted, long sent, long received)
    {
        var growth = new WireBytes(Math.Max(0, sent - counted.Sent), Math.Max(0, received - counted.Received));
        counted = counted.Add(growth);
        return growth;
    }

    private sealed class Counted
    {
        public WireBytes All, Dht;
    }
}
