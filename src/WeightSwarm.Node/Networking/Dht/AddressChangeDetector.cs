using System.Net.Sockets;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Dht;

/// <summary>Detects that this node's public address has changed, which makes its DHT announcements useless.</summary>
internal sealed class AddressChangeDetector
{
    private const long ProbeIntervalMs = 20_000, LimitPeriodMs = 2 * 3_600_000;

    // Some providers use several addresses at once, and DHT nodes can lie. A round must still be able to finish.
    private const int MaxChangesPerPeriod = 4;

    private readonly Dictionary<AddressFamily, IPAddress> _announced = [];
    private long _probeAtMs = long.MinValue, _periodEndMs = long.MinValue;
    private int _changes;
    private IPAddress? _ipv6;

    /// <summary>Probes the address if that is due, and returns whether to announce everything again.</summary>
    public async Task<bool> CheckAsync(
        ITorrentEngine engine, AdvertisedEndpoints endpoints, long nowMs, CancellationToken cancellation)
    {
        if (nowMs >= _probeAtMs)
        {
            _probeAtMs = nowMs + ProbeIntervalMs;
            _ipv6 = endpoints.Current.Select(own => own.Ip)
                .FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetworkV6);
            await engine.ProbeAddressAsync(cancellation);
        }
        return Observe(engine.PublicAddress, nowMs) || Observe(_ipv6, nowMs);
    }

    /// <summary>Returns whether the address replaces another of its family. Null stands for an unknown one.</summary>
    public bool Observe(IPAddress? address, long nowMs)
    {
        if (address is null || _announced.TryAdd(address.AddressFamily, address)) return false;
        if (address.Equals(_announced[address.AddressFamily])) return false;
        if (nowMs >= _periodEndMs) (_periodEndMs, _changes) = (nowMs + LimitPeriodMs, 0);
        if (_changes == MaxChangesPerPeriod) return false;
        _changes++;
        _announced[address.AddressFamily] = address;
        return true;
    }
}
