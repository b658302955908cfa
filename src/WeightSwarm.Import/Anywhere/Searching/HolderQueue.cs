using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>
/// Chooses which of the addresses from the DHT to ask next. Anyone can announce any number, so each subnet gets its
/// first turn before any gets a second. Not thread-safe.
/// </summary>
internal sealed class HolderQueue
{
    public const int MaxAsked = 200;

    public const int MaxKnown = 8192;

    private readonly HashSet<IPEndPoint> _known = [];
    private readonly Dictionary<IpAddressPrefix, int> _perSubnet = [];
    private readonly PriorityQueue<IPEndPoint, int> _waiting = new();

    public int Asked { get; private set; }

    /// <summary>Adds the public addresses. Others could make this machine dial its owner's LAN.</summary>
    public void Add(IEnumerable<IPEndPoint> addresses)
    {
        var policy = new OutboundAddressPolicy(Public: true, Private: false, Loopback: false);
        foreach (var address in addresses.Where(one => one.Port > 0 && policy.Allows(one.Address)))
        {
            if (IpAddressPrefix.GetSubnet(address.Address) is not { } subnet) continue;
            var turn = _perSubnet.GetValueOrDefault(subnet);
            if (turn == MaxAsked || _known.Count == MaxKnown || !_known.Add(address)) continue;
            _perSubnet[subnet] = turn + 1;
            _waiting.Enqueue(address, turn);
        }
    }

    /// <summary>Returns the next address or null. While more may arrive, half the turns are kept for them.</summary>
    public IPEndPoint? Take(bool expectsMore)
    {
        if (Asked == MaxAsked || !_waiting.TryPeek(out _, out var turn)) return null;
        if (expectsMore && turn > 0 && Asked >= MaxAsked / 2) return null;
        Asked++;
        return _waiting.Dequeue();
    }
}
